package io.ottla.kafka.wire;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The bytes of a request that is parsed while it arrives. It never reads past the end of the
 * request. All methods may block, and throw {@link InvalidFrameException} if the request is too
 * short. Not thread-safe.
 */
final class FrameInput {
  /** Exceeds the longest string of the protocol. */
  static final int BUFFER_BYTES = TransportLayer.MAX_TRANSFER_BYTES;

  private final Source source;

  /** Bytes received but not yet consumed, between position and limit. */
  private final ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);

  private int unreceivedBytes;

  /** The connection from which the request arrives. */
  @FunctionalInterface
  interface Source {
    /**
     * Blocks until the buffer is full.
     *
     * @param isLast whether that completes the request
     */
    void readFully(ByteBuffer target, boolean isLast) throws IOException;
  }

  /**
   * Creates an input at the first byte of a request.
   *
   * @param received the beginning of the request, at most {@link #BUFFER_BYTES}; it is not changed
   * @param sizeBytes the size of the whole request
   */
  FrameInput(ByteBuffer received, int sizeBytes, Source source) {
    this.source = source;
    this.unreceivedBytes = sizeBytes - received.remaining();
    buffer.put(received.duplicate()).flip();
  }

  /** Returns the number of bytes until the end of the request. */
  int remaining() {
    return buffer.remaining() + unreceivedBytes;
  }

  /**
   * Returns a buffer that has at least the next {@code count} bytes at its position. Advancing the
   * position consumes them. It is valid until the next call.
   *
   * @param count at most {@link #BUFFER_BYTES}
   */
  ByteBuffer next(int count) throws IOException {
    requireLength(count);
    if (buffer.remaining() < count) {
      buffer.compact();
      int chunkBytes = Math.min(buffer.remaining(), unreceivedBytes);
      unreceivedBytes -= chunkBytes;
      source.readFully(buffer.limit(buffer.position() + chunkBytes), unreceivedBytes == 0);
      buffer.flip();
    }
    return buffer;
  }

  /** Returns a length or a count, after checking that the request has that many more bytes. */
  int requireLength(int length) throws InvalidFrameException {
    if (length < 0 || length > remaining()) {
      throw new InvalidFrameException(
          "invalid length %d, with %d bytes left in the request".formatted(length, remaining()));
    }
    return length;
  }

  int readUnsignedVarint() throws IOException {
    int value = 0;
    for (int shift = 0; shift < Integer.SIZE; shift += 7) {
      byte part = next(1).get();
      value |= (part & 0x7f) << shift;
      if (part >= 0) {
        return value;
      }
    }
    throw new InvalidFrameException("a varint is longer than five bytes");
  }

  byte[] readBytes(int count) throws IOException {
    byte[] bytes = new byte[requireLength(count)];
    int position = 0;
    while (position < count) {
      int chunkBytes = Math.min(count - position, next(1).remaining());
      buffer.get(bytes, position, chunkBytes);
      position += chunkBytes;
    }
    return bytes;
  }

  void skip(int count) throws IOException {
    int leftBytes = requireLength(count);
    while (leftBytes > 0) {
      int chunkBytes = Math.min(leftBytes, next(1).remaining());
      buffer.position(buffer.position() + chunkBytes);
      leftBytes -= chunkBytes;
    }
  }
}
