package io.ottla.kafka.wire;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** The raw bytes of a request. Its owner closes it after sending the response. Not thread-safe. */
public final class RequestFrame implements AutoCloseable {
  private static final ByteBuffer RELEASED = ByteBuffer.allocate(0);

  private final int sizeBytes;
  private final RequestBudget budget;
  private final @Nullable ProduceReader parts;
  private ByteBuffer bytes;

  /** Creates a frame that has been received completely. */
  public RequestFrame(ByteBuffer bytes, RequestBudget budget) {
    this(bytes, Integer.BYTES + bytes.limit(), budget, null);
  }

  /** Creates a frame, which may be only the beginning of its request. */
  public RequestFrame(
      ByteBuffer bytes, int sizeBytes, RequestBudget budget, @Nullable ProduceReader parts) {
    this.bytes = bytes;
    this.sizeBytes = sizeBytes;
    this.budget = budget;
    this.parts = parts;
  }

  /**
   * Returns the request without its size prefix, starting at the API key; only its beginning if it
   * is read in parts. Empty once the frame is closed.
   */
  public ByteBuffer bytes() {
    return bytes;
  }

  /** Returns the size of the whole request, including its size prefix. */
  public int sizeBytes() {
    return sizeBytes;
  }

  /** Returns the budget for the frame, and for all that is allocated for the request. */
  public RequestBudget budget() {
    return budget;
  }

  /**
   * Returns the reader of a large Produce request, or null for any other. The connection can read
   * its next request only after the last part.
   */
  public @Nullable ProduceReader parts() {
    return parts;
  }

  /** Drops the bytes, and releases the memory that the budget holds. Idempotent. */
  @Override
  public void close() {
    bytes = RELEASED;
    budget.close();
  }
}
