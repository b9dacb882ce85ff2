package io.ottla.kafka.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Writable;

/**
 * An answer as bytes. It refers to the bytes of records, and has a copy of all else. One owner.
 *
 * <pre>{@code
 * int size | int correlation id | 0 if the head has tagged fields | body
 * }</pre>
 */
public final class ReplyBuffer implements Writable {
  /** The most buffers that are written at once. */
  private static final int MOST_PIECES = 16;

  private final ByteBuffer copied;
  private final ByteBufferAccessor out;
  private final List<ByteBuffer> pieces = new ArrayList<>();
  private final int sizeBytes;

  /** The position from which the copied bytes are not yet among the pieces. */
  private int pieceStart;

  private ReplyBuffer(int copiedBytes, int sizeBytes) {
    this.copied = ByteBuffer.allocate(copiedBytes);
    this.out = new ByteBufferAccessor(copied);
    this.sizeBytes = sizeBytes;
  }

  /**
   * Writes an answer.
   *
   * @throws RuntimeException if the answer does not fit the version, which is an error of ours
   */
  public static ReplyBuffer of(int correlationId, ApiKeys key, short version, ApiMessage body) {
    MessageSizeAccumulator size = new MessageSizeAccumulator();
    ObjectSerializationCache cache = new ObjectSerializationCache();
    body.addSize(size, cache, version);
    boolean hasTags = key.responseHeaderVersion(version) > 0;
    int headBytes = 2 * Integer.BYTES + (hasTags ? 1 : 0);
    ReplyBuffer reply =
        new ReplyBuffer(headBytes + size.sizeExcludingZeroCopy(), headBytes + size.totalSize());
    reply.writeInt(reply.sizeBytes - Integer.BYTES);
    reply.writeInt(correlationId);
    if (hasTags) {
      reply.writeByte((byte) 0);
    }
    body.write(reply, cache, version);
    reply.endPiece();
    return reply;
  }

  /** Returns bytes that have only their size before them, as an answer to such bytes. */
  public static ReplyBuffer ofToken(byte[] token) {
    int sizeBytes = Integer.BYTES + token.length;
    ReplyBuffer reply = new ReplyBuffer(sizeBytes, sizeBytes);
    reply.writeInt(token.length);
    reply.writeByteArray(token);
    reply.endPiece();
    return reply;
  }

  /** Adds the bytes that were copied last to the pieces. */
  private void endPiece() {
    while (pieceStart < copied.position()) {
      int length = Math.min(Wire.MOST_BYTES, copied.position() - pieceStart);
      pieces.add(copied.slice(pieceStart, length));
      pieceStart += length;
    }
  }

  /** The size of the whole answer, with its head. */
  public int sizeBytes() {
    return sizeBytes;
  }

  /**
   * Writes the answer to a client. Called once.
   *
   * @param times gets to know how long the client takes
   */
  public void writeTo(Wire wire, ClientTimes times) throws IOException {
    ByteBuffer[] all = pieces.toArray(new ByteBuffer[0]);
    long takenBytes = 0;
    int first = 0;
    times.pieceBegins();
    try {
      while (first < all.length) {
        takenBytes += wire.write(all, first, Math.min(MOST_PIECES, all.length - first));
        if (takenBytes >= Wire.MOST_BYTES) {
          takenBytes = 0;
          times.pieceBegins();
        }
        while (first < all.length && !all[first].hasRemaining()) {
          first++;
        }
      }
    } finally {
      times.answerEnds();
    }
  }

  @Override
  public void writeByteBuffer(ByteBuffer bytes) {
    endPiece();
    if (bytes.hasRemaining()) {
      pieces.add(bytes.duplicate());
    }
  }

  @Override
  public void writeByte(byte value) {
    out.writeByte(value);
  }

  @Override
  public void writeShort(short value) {
    out.writeShort(value);
  }

  @Override
  public void writeInt(int value) {
    out.writeInt(value);
  }

  @Override
  public void writeLong(long value) {
    out.writeLong(value);
  }

  @Override
  public void writeDouble(double value) {
    out.writeDouble(value);
  }

  @Override
  public void writeByteArray(byte[] bytes) {
    out.writeByteArray(bytes);
  }

  @Override
  public void writeUnsignedVarint(int value) {
    out.writeUnsignedVarint(value);
  }

  @Override
  public void writeVarint(int value) {
    out.writeVarint(value);
  }

  @Override
  public void writeVarlong(long value) {
    out.writeVarlong(value);
  }
}
