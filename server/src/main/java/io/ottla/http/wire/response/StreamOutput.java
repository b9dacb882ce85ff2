package io.ottla.http.wire.response;

import io.ottla.service.consumer.stream.StreamReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.OptionalLong;

/**
 * The body of a streamed response. Writes are buffered until {@link #flush}, and only that buffer
 * is retained while a client stalls. Not thread-safe.
 */
public final class StreamOutput implements StreamReader {
  /**
   * Upper bound on the total size of the buffers between this process and a client. Data must have
   * been read once this many further bytes have been sent.
   */
  private static final int MAX_IN_TRANSIT_BYTES = 8 << 20;

  /** A client that has read a chunk's data may not have read the CRLF that follows it. */
  private static final int CHUNK_END_BYTES = 2;

  private static final int INITIAL_BUFFER_BYTES = 1024;

  /** Bounds the unused capacity, which is not reserved. */
  private static final int MAX_GROWTH_BYTES = 1 << 20;

  private static final byte[] EMPTY = new byte[0];

  private final Sink sink;

  /**
   * Bytes waiting to be sent. Released on each flush, because streams are idle most of the time.
   */
  private byte[] buffer = EMPTY;

  private int bufferedBytes;
  private long sentBytes;

  /** The destination of a stream. */
  @FunctionalInterface
  public interface Sink {
    /** Sends a non-empty part of the body, as described for {@link #flush}. */
    void send(ByteBuffer part) throws IOException;

    /** Returns an upper bound on the sent bytes that the client has not read, if one is known. */
    default OptionalLong unreadBytes() {
      return OptionalLong.empty();
    }
  }

  public StreamOutput(Sink sink) {
    this.sink = sink;
  }

  /** Buffers {@code bytes[from, to)} until the next flush. */
  public void write(byte[] bytes, int from, int to) {
    int lengthBytes = to - from;
    if (buffer.length - bufferedBytes < lengthBytes) {
      int grownBytes = buffer.length + Math.min(buffer.length, MAX_GROWTH_BYTES);
      int capacity = Math.max(grownBytes, bufferedBytes + lengthBytes);
      buffer = Arrays.copyOf(buffer, Math.max(capacity, INITIAL_BUFFER_BYTES));
    }
    System.arraycopy(bytes, from, buffer, bufferedBytes, lengthBytes);
    bufferedBytes += lengthBytes;
  }

  /**
   * Sends the buffered bytes and releases their memory. Blocks while the client is not reading or
   * is throttled.
   *
   * @throws IOException if the client has disconnected, memory cannot be reserved, or the server is
   *     stopping
   */
  public void flush() throws IOException {
    int lengthBytes = bufferedBytes;
    if (lengthBytes > 0) {
      ByteBuffer part = ByteBuffer.wrap(buffer, 0, lengthBytes);
      buffer = EMPTY;
      bufferedBytes = 0;
      sink.send(part);
      sentBytes += lengthBytes;
    }
  }

  @Override
  public long sentBytes() {
    return sentBytes;
  }

  @Override
  public boolean hasRead(long bytes) {
    long requiredBytes = bytes - CHUNK_END_BYTES;
    if (sentBytes - requiredBytes >= MAX_IN_TRANSIT_BYTES) {
      return true;
    }
    OptionalLong unread = sink.unreadBytes();
    return unread.isPresent() && sentBytes - unread.getAsLong() >= requiredBytes;
  }
}
