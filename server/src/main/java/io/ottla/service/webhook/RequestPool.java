package io.ottla.service.webhook;

import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.memory.FairPermits.Permit;
import io.ottla.platform.memory.MemoryPool;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Bounds the concurrent requests of many webhooks, and the memory of their bodies. Both are charged
 * to the {@linkplain Claimant#current current claimant}. Thread-safe.
 *
 * <p>Invariant: half of an owner's part is available only to its webhooks without a running
 * request. So fewer hanging endpoints than that half never make another webhook wait, however many
 * events they have. Whatever one owner holds, another gets its part of the rest.
 */
final class RequestPool {
  private static final long MEMORY_BYTES =
      Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 15);

  private final MemoryPool bodyMemory;
  private final FairPermits permits;
  private final AtomicInteger waitingWebhooks = new AtomicInteger();

  RequestPool(int capacity) {
    this(capacity, new MemoryPool(MEMORY_BYTES));
  }

  private RequestPool(int capacity, MemoryPool bodyMemory) {
    this.permits = new FairPermits(capacity);
    this.bodyMemory = bodyMemory;
  }

  /** Returns a pool with requests of its own, which shares the memory of this one. */
  RequestPool withOwnRequests(int capacity) {
    return new RequestPool(capacity, bodyMemory);
  }

  /** Returns a share of the memory for bodies. */
  MemoryPool bodyMemory() {
    return bodyMemory.shareOf(Claimant.current());
  }

  /**
   * Returns a permit for each request that may start. The caller must close them.
   *
   * @param wanted the maximum number of permits, at least 1
   * @param hasRunningRequests if false, blocks in FIFO order until one request may start
   */
  Deque<Permit> acquire(int wanted, boolean hasRunningRequests) {
    Deque<Permit> acquired = new ArrayDeque<>();
    if (!hasRunningRequests) {
      waitingWebhooks.incrementAndGet();
      acquired.add(permits.acquire());
      waitingWebhooks.decrementAndGet();
    }
    acquired.addAll(acquireSpare(wanted - acquired.size()));
    return acquired;
  }

  /** Returns up to this many permits that no other webhook needs. Does not block. */
  Deque<Permit> acquireSpare(int wanted) {
    Deque<Permit> acquired = new ArrayDeque<>();
    if (hasSpareMemory()) {
      while (acquired.size() < wanted) {
        Optional<Permit> spare = permits.tryAcquireSpare();
        if (spare.isEmpty()) {
          break;
        }
        acquired.add(spare.get());
      }
    }
    return acquired;
  }

  boolean hasSpareMemory() {
    return bodyMemory.shareOf(Claimant.current()).hasHalfOfLimitFree();
  }

  int used() {
    return permits.used();
  }

  int waitingWebhooks() {
    return waitingWebhooks.get();
  }
}
