package io.ottla.kafka.wire;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The raw bytes of a request. Its owner closes it after sending the response. Not thread-safe.
 *
 * @param bytes the request without its size prefix, starting at the API key; only its beginning if
 *     it is read in parts
 * @param sizeBytes the size of the whole request, including its size prefix
 * @param budget holds the memory of the frame, and of all that is allocated for the request
 * @param parts reads a large Produce request; null for any other. The connection can read its next
 *     request only after the last part
 */
public record RequestFrame(
    ByteBuffer bytes, int sizeBytes, RequestBudget budget, @Nullable ProduceReader parts)
    implements AutoCloseable {
  /** Creates a frame that has been received completely. */
  public RequestFrame(ByteBuffer bytes, RequestBudget budget) {
    this(bytes, Integer.BYTES + bytes.limit(), budget, null);
  }

  @Override
  public void close() {
    budget.close();
  }
}
