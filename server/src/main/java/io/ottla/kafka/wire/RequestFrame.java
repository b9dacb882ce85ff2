package io.ottla.kafka.wire;

import java.nio.ByteBuffer;

/**
 * The raw bytes of a request. Its owner closes it after sending the response. Not thread-safe.
 *
 * @param bytes the request without its size prefix, starting at the API key
 * @param budget holds the memory of the frame, and of all that is allocated for the request
 */
public record RequestFrame(ByteBuffer bytes, RequestBudget budget) implements AutoCloseable {
  /** Returns the number of bytes received, including the size prefix. */
  public int sizeBytes() {
    return Integer.BYTES + bytes.limit();
  }

  @Override
  public void close() {
    budget.close();
  }
}
