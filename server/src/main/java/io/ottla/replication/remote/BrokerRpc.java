package io.ottla.replication.remote;

import io.ottla.replication.rpc.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;

/**
 * The calls between brokers on different machines. Each has a kind of frame, which the request and
 * its answer share. Ratis' messages travel in their own form.
 */
enum BrokerRpc {
  /** A candidate asks for a vote: Ratis' request and reply. */
  VOTE(2),
  /** A leader hands over: Ratis' request and reply. */
  STAND(3),
  /**
   * A leader sends entries or a heartbeat: i64, the leader's end, and Ratis' request; its reply.
   */
  APPEND(4),
  /** Asks for a {@link BrokerReport}. The request is empty. */
  REPORT(5),
  /**
   * Makes a replica be rebuilt: i32, the group; i64 and i64, term and index of an entry that the
   * replica has acked and lost. If the replica only lags, these are 0 and -1.
   */
  REBUILD(6),
  /**
   * Asks for a source to rebuild a replica from: i32, the group; i32, the broker that asks; i64 and
   * i64, term and index of the last entry that the replica can have acked; u8, 1 if it can have
   * acked more. The answer is i64, a lease, or 0 for none, and i32, the size of the checkpoint.
   */
  SOURCE(7),
  /**
   * Reads from a source: i64, the lease; i32, the number of the file; i64, the position; i32, the
   * most bytes. The answer is u8 and the bytes. The u8 is 1 if the file is gone, and 2 if an
   * earlier read of the same source still waits for the disk.
   */
  READ(8),
  /** Gives a source back: i64, the lease. */
  RELEASE(9),
  /** A leader sends an empty request beside its entries, in the form of {@link #APPEND}. */
  NOTICE(10);

  private final int kind;

  BrokerRpc(int kind) {
    this.kind = kind;
  }

  static BrokerRpc of(Frame frame) throws IOException {
    for (BrokerRpc call : values()) {
      if (call.kind == frame.kind()) {
        return call;
      }
    }
    throw new IOException("no call has the kind " + frame.kind());
  }

  Frame frame(MessageLite message) throws IOException {
    Frame frame = Frame.allocate(kind, message.getSerializedSize());
    write(message, frame.body());
    return frame;
  }

  /** Returns a frame with a number before the message. */
  Frame frame(long number, MessageLite message) throws IOException {
    Frame frame = Frame.allocate(kind, Long.BYTES + message.getSerializedSize());
    write(message, frame.body().putLong(number));
    return frame;
  }

  private static void write(MessageLite message, ByteBuffer target) throws IOException {
    CodedOutputStream out = CodedOutputStream.newInstance(target);
    message.writeTo(out);
    out.flush();
  }

  Frame frame(byte[] body) {
    return Frame.of(kind, body);
  }

  /** Returns the body of a request; throws if it is shorter than every request of this kind. */
  static ByteBuffer body(Frame request, int leastBytes) throws IOException {
    ByteBuffer body = request.body();
    if (body.remaining() < leastBytes) {
      throw new IOException("a request of " + body.remaining() + " bytes is too short");
    }
    return body;
  }
}
