package io.ottla.http.body;

import io.ottla.broker.memory.MemoryClaim;

/**
 * The memory that one request holds beside its body. It is given back when the request is answered.
 * Thread-safe.
 *
 * @param request the memory for the objects that are made of its body
 * @param answer the memory for the answer to its client
 */
public record RequestMemory(MemoryClaim request, MemoryClaim answer) implements AutoCloseable {
  /** Returns memory without a limit, for a request that is alone. */
  public static RequestMemory unbounded() {
    return new RequestMemory(MemoryClaim.unbounded(), MemoryClaim.unbounded());
  }

  @Override
  public void close() {
    request.close();
    answer.close();
  }
}
