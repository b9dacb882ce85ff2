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
 * A serialized response. Record bytes are referenced, and all other fields are copied. It cannot be
 * created without reserving its memory from the request's budget. Not thread-safe.
 *
 * <pre>{@code
 * int size | int correlation id | byte 0 (tag count, flexible headers only) | body
 * }</pre>
 */
public final class ResponseBuffer implements Writable {
  /** Maximum number of buffers in one gathering write. */
  private static final int MAX_CHUNKS_PER_WRITE = 16;

  private final ByteBuffer copyBuffer;
  private final ByteBufferAccessor out;
  private final List<ByteBuffer> chunks = new ArrayList<>();
  private final int sizeBytes;

  /** Position of the first copied byte that is not yet part of a chunk. */
  private int chunkStart;

  private ResponseBuffer(int copiedBytes, int sizeBytes, RequestBudget budget) {
    budget.reserveResponse(copiedBytes, sizeBytes);
    this.copyBuffer = ByteBuffer.allocate(copiedBytes);
    this.out = new ByteBufferAccessor(copyBuffer);
    this.sizeBytes = sizeBytes;
  }

  /**
   * Serializes a response.
   *
   * @throws BudgetExceededException if its memory cannot be reserved
   * @throws RuntimeException if the body is not valid for the version, which indicates a server bug
   */
  public static ResponseBuffer of(
      int correlationId, ApiKeys key, short version, ApiMessage body, RequestBudget budget) {
    MessageSizeAccumulator size = new MessageSizeAccumulator();
    ObjectSerializationCache cache = new ObjectSerializationCache();
    body.addSize(size, cache, version);
    boolean hasTags = key.responseHeaderVersion(version) > 0;
    int headerBytes = 2 * Integer.BYTES + (hasTags ? 1 : 0);
    ResponseBuffer response =
        new ResponseBuffer(
            headerBytes + size.sizeExcludingZeroCopy(), headerBytes + size.totalSize(), budget);
    response.writeInt(response.sizeBytes - Integer.BYTES);
    response.writeInt(correlationId);
    if (hasTags) {
      response.writeByte((byte) 0);
    }
    body.write(response, cache, version);
    response.endChunk();
    return response;
  }

  /** Serializes a raw SASL token, which has a size prefix but no response header. */
  public static ResponseBuffer ofSaslToken(byte[] token, RequestBudget budget) {
    int sizeBytes = Integer.BYTES + token.length;
    ResponseBuffer response = new ResponseBuffer(sizeBytes, sizeBytes, budget);
    response.writeInt(token.length);
    response.writeByteArray(token);
    response.endChunk();
    return response;
  }

  /** Appends the bytes copied since the last call to the list of chunks. */
  private void endChunk() {
    while (chunkStart < copyBuffer.position()) {
      int length = Math.min(TransportLayer.MAX_TRANSFER_BYTES, copyBuffer.position() - chunkStart);
      chunks.add(copyBuffer.slice(chunkStart, length));
      chunkStart += length;
    }
  }

  /** Returns the total size of the response, including size prefix and header. */
  public int sizeBytes() {
    return sizeBytes;
  }

  /**
   * Writes the response, blocking while the client is not reading. May be called only once.
   *
   * @param timers updated as the write progresses, so that slow clients can be timed out
   */
  public void writeTo(TransportLayer transport, ConnectionTimers timers) throws IOException {
    ByteBuffer[] buffers = chunks.toArray(new ByteBuffer[0]);
    long writtenBytes = 0;
    int first = 0;
    timers.onChunkStart();
    try {
      while (first < buffers.length) {
        writtenBytes +=
            transport.write(buffers, first, Math.min(MAX_CHUNKS_PER_WRITE, buffers.length - first));
        if (writtenBytes >= TransportLayer.MAX_TRANSFER_BYTES) {
          writtenBytes = 0;
          timers.onChunkStart();
        }
        while (first < buffers.length && !buffers[first].hasRemaining()) {
          first++;
        }
      }
    } finally {
      timers.onResponseEnd();
    }
  }

  @Override
  public void writeByteBuffer(ByteBuffer bytes) {
    endChunk();
    if (bytes.hasRemaining()) {
      chunks.add(bytes.duplicate());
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
