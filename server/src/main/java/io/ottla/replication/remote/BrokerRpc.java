package io.ottla.replication.remote;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.replication.rpc.Frame;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedOutputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.MessageLite;

/**
 * The RPCs between brokers on different nodes. A request and its response use the same frame kind.
 * Ratis messages are sent in their Protobuf encoding.
 */
enum BrokerRpc {
  /** Requests a vote. Carries the Ratis RequestVote request and reply. */
  VOTE(2),
  /**
   * Starts an election for a leadership transfer. Carries the Ratis StartLeaderElection request and
   * reply.
   */
  START_ELECTION(3),
  /**
   * Sends entries or a heartbeat. The request is the leader's last index (i64) followed by the
   * Ratis AppendEntries request. The response is the Ratis reply.
   */
  APPEND(4),
  /** Fetches a {@link BrokerReport}. The request body is empty. */
  REPORT(5),
  /** Triggers the rebuild of a replica with a {@link RebuildRequest}. */
  REBUILD(6),
  /**
   * Leases a checkpoint as a rebuild source with a {@link SourceRequest}. The response is a {@link
   * PinnedSources.SourceLease}, whose id is 0 if there is no source.
   */
  OPEN_SOURCE(7),
  /**
   * Reads from a rebuild source with a {@link ChunkRequest}. The response is {@code status u8 |
   * data}. The status is 0 on success, 1 if the file no longer exists, and 2 if an earlier read of
   * the same source is still blocked on the disk.
   */
  READ(8),
  /** Releases a rebuild source. The request is the lease id (i64). */
  RELEASE(9),
  /** Sends a heartbeat independently of in-flight entries. Same format as {@link #APPEND}. */
  HEARTBEAT(10),
  /** Like {@link #READ}, but the data in the response is the CRC-32 (i32) of the chunk. */
  CHECKSUM(11);

  private final int kind;

  BrokerRpc(int kind) {
    this.kind = kind;
  }

  /**
   * Term and index identify an entry that the replica acked and lost, or are 0 and -1 if it is only
   * lagging.
   */
  record RebuildRequest(int group, long term, long index) {
    static final BinaryCodec<RebuildRequest> CODEC = RecordCodecs.of(RebuildRequest.class);
  }

  /** Term and index identify the last known entry that the requesting replica may have acked. */
  record SourceRequest(int group, int brokerId, long term, long index, boolean mayHaveAckedMore) {
    static final BinaryCodec<SourceRequest> CODEC = RecordCodecs.of(SourceRequest.class);
  }

  /** See {@link PinnedSources#read}. */
  record ChunkRequest(long leaseId, int fileNumber, long positionBytes, int maxBytes) {
    static final BinaryCodec<ChunkRequest> CODEC = RecordCodecs.of(ChunkRequest.class);
  }

  static BrokerRpc of(Frame frame) throws IOException {
    for (BrokerRpc rpc : values()) {
      if (rpc.kind == frame.kind()) {
        return rpc;
      }
    }
    throw new IOException("unknown RPC kind " + frame.kind());
  }

  Frame frame(MessageLite message) throws IOException {
    Frame frame = Frame.allocate(kind, message.getSerializedSize());
    write(message, frame.body());
    return frame;
  }

  /** Returns a frame that contains an i64 prefix followed by the message. */
  Frame frame(long prefix, MessageLite message) throws IOException {
    Frame frame = Frame.allocate(kind, Long.BYTES + message.getSerializedSize());
    write(message, frame.body().putLong(prefix));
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

  /**
   * Returns the body of a request.
   *
   * @throws IOException if the body is shorter than {@code minBytes}
   */
  static ByteBuffer body(Frame request, int minBytes) throws IOException {
    ByteBuffer body = request.body();
    if (body.remaining() < minBytes) {
      throw new IOException("request of " + body.remaining() + " bytes is too short");
    }
    return body;
  }
}
