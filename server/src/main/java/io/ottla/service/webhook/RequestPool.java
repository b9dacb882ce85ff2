package io.ottla.service.webhook;

import io.ottla.platform.memory.MemoryPool;
import java.util.concurrent.Semaphore;

/**
 * Bounds the concurrent requests of many webhooks, and the memory of their bodies. Thread-safe.
 *
 * <p>Invariant: half of the capacity is available only to webhooks without a running request. So
 * fewer hanging endpoints than that half never make another webhook wait, however many events they
 * have.
 */
final class RequestPool {
  private static final long MEMORY_BYTES =
      Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 15);

  final MemoryPool bodyMemory = new MemoryPool(MEMORY_BYTES);
  private final int capacity;
  private final Semaphore permits;

  RequestPool(int capacity) {
    this.capacity = capacity;
    this.permits = new Semaphore(capacity, true);
  }

  /**
   * Reserves capacity, and returns for how many requests.
   *
   * @param wanted the maximum result, at least 1
   * @param hasRunningRequests if false, blocks in FIFO order until one request may start
   */
  int acquire(int wanted, boolean hasRunningRequests) {
    if (hasRunningRequests) {
      return acquireSpare(wanted);
    }
    permits.acquireUninterruptibly();
    return 1 + acquireSpare(wanted - 1);
  }

  private synchronized int acquireSpare(int wanted) {
    if (bodyMemory.reservedBytes() > MEMORY_BYTES / 2) {
      return 0;
    }
    int count = Math.clamp((long) permits.availablePermits() - capacity / 2, 0, wanted);
    return permits.tryAcquire(count) ? count : 0;
  }

  void release(int count) {
    permits.release(count);
  }

  int used() {
    return capacity - permits.availablePermits();
  }

  int waitingWebhooks() {
    return permits.getQueueLength();
  }
}
