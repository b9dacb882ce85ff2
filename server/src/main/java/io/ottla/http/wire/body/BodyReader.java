package io.ottla.http.wire.body;

import io.ottla.http.problem.HttpErrors;
import io.ottla.http.wire.connection.ClientMemory;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.util.Arrays;

/**
 * Reads an entire request body into memory. Both the size of each body and the total for all bodies
 * are bounded. Memory is reserved as bytes arrive, never up front based on {@code Content-Length},
 * and is released by {@link #close}. Not thread-safe.
 */
public final class BodyReader implements AutoCloseable {
  private static final int MIB = 1024 * 1024;

  /** The maximum size of a buffered body after decompression. */
  public static final int MAX_BODY_BYTES = 16 * MIB;

  /**
   * Bodies up to this size reserve no pool memory, because the connection limit bounds their total.
   */
  private static final int INITIAL_BUFFER_BYTES = 4 * 1024;

  /**
   * The factor by which a full buffer grows. It also bounds the ratio of allocated to received
   * bytes.
   */
  private static final int GROWTH_FACTOR = 4;

  private static final byte[] EMPTY = new byte[0];

  private final ClientMemory memory;
  private byte[] bytes = EMPTY;
  private int lengthBytes;
  private long reservedBytes;

  public BodyReader(ClientMemory memory) {
    this.memory = memory;
  }

  /** Returns the buffer, whose first {@link #lengthBytes} bytes are the body. */
  public byte[] bytes() {
    return bytes;
  }

  public int lengthBytes() {
    return lengthBytes;
  }

  /**
   * Blocks until the entire body has been read.
   *
   * @throws ServiceException if the decompressed body exceeds {@code limitBytes} or its owner's
   *     part of the memory pool (413), the memory pool is exhausted (503), or the body is malformed
   *     (400)
   */
  public void read(StreamingRequestBody body, int limitBytes) {
    int maxBytes = maxBytes(limitBytes);
    long contentLength = body.contentLength();
    if (contentLength > maxBytes) {
      throw tooLarge(maxBytes);
    }
    bytes =
        new byte
            [contentLength < 0
                ? INITIAL_BUFFER_BYTES
                : (int) Math.min(contentLength, INITIAL_BUFFER_BYTES)];
    int bytesRead = 0;
    byte[] lookahead = new byte[1];
    while (bytesRead >= 0) {
      if (lengthBytes < bytes.length) {
        bytesRead = body.read(bytes, lengthBytes, bytes.length - lengthBytes);
        lengthBytes += Math.max(0, bytesRead);
      } else {
        // Check for the end before growing, because the buffer usually fits the body exactly.
        bytesRead = body.read(lookahead, 0, 1);
        if (bytesRead > 0) {
          maxBytes = maxBytes(limitBytes);
          grow(contentLength, maxBytes);
          bytes[lengthBytes++] = lookahead[0];
        }
      }
      if (lengthBytes > maxBytes) {
        throw tooLarge(maxBytes);
      }
    }
  }

  /** Returns the largest body that fits beside the rest of its request, such as its decoder. */
  private int maxBytes(int limitBytes) {
    MemoryPool pool = memory.requestPool();
    long availableBytes = pool.limitBytes() - (pool.reservedBytes() - reservedBytes);
    return (int) Math.min(limitBytes, INITIAL_BUFFER_BYTES + availableBytes);
  }

  private void grow(long contentLength, int maxBytes) {
    if (lengthBytes >= maxBytes) {
      throw tooLarge(maxBytes);
    }
    int grownBytes = Math.max(INITIAL_BUFFER_BYTES, GROWTH_FACTOR * bytes.length);
    // Unused capacity stays reserved until the request ends, so it must not grow with the body.
    long neededCapacity = contentLength > lengthBytes ? contentLength : bytes.length + MIB;
    int newCapacity = (int) Math.min(Math.min(grownBytes, neededCapacity), maxBytes);
    long neededBytes = Math.max(0, newCapacity - INITIAL_BUFFER_BYTES);
    if (!memory.reserveBody(neededBytes - reservedBytes)) {
      throw HttpErrors.OVERLOADED.exception();
    }
    reservedBytes = neededBytes;
    bytes = Arrays.copyOf(bytes, newCapacity);
  }

  private static ServiceException tooLarge(int maxBytes) {
    String limit = maxBytes % MIB == 0 ? maxBytes / MIB + " MiB" : maxBytes + " bytes";
    return new ServiceException(
        ErrorCode.BODY_TOO_LARGE, "The request body exceeds the limit of " + limit + ".");
  }

  @Override
  public void close() {
    memory.requestPool().release(reservedBytes);
    reservedBytes = 0;
  }
}
