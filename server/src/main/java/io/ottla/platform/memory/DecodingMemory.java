package io.ottla.platform.memory;

import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A reservation from the one pool in which the process decompresses large batches, and converts or
 * parses large keys and values. It must be closed exactly once.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>A reservation that exceeds the pool takes all of it, so each one is granted eventually.
 *   <li>A holder may wait for a processor or a schema, but not for a client, another node or more
 *       memory. A thread that waits for the pool {@linkplain #releaseBeforeWaiting gives up its
 *       processor}. Any thread may therefore wait, including an apply thread.
 * </ul>
 */
public final class DecodingMemory implements AutoCloseable {
  /** The size of the pool. */
  public static final int POOL_BYTES = MemoryBudget.decodingBytes(Runtime.getRuntime().maxMemory());

  private static final Semaphore FREE_BYTES = new Semaphore(POOL_BYTES, true);
  private static final FairPermits NEXT_TO_RESERVE = new FairPermits(1);
  private static final ThreadLocal<Runnable> PROCESSOR_RELEASE =
      ThreadLocal.withInitial(() -> () -> {});

  private final int bytes;

  private DecodingMemory(long bytes) {
    this.bytes = (int) Math.min(bytes, POOL_BYTES);
  }

  /**
   * Sets how this thread releases its permit to use a processor, for which a holder of memory may
   * be waiting. Null means that it has none.
   */
  public static void releaseBeforeWaiting(@Nullable Runnable release) {
    if (release == null) {
      PROCESSOR_RELEASE.remove();
    } else {
      PROCESSOR_RELEASE.set(release);
    }
  }

  /** Reserves memory without blocking. Returns null if it is not free, or others wait for it. */
  public static @Nullable DecodingMemory tryReserve(long bytes) {
    var memory = new DecodingMemory(bytes);
    return !FREE_BYTES.hasQueuedThreads() && FREE_BYTES.tryAcquire(memory.bytes) ? memory : null;
  }

  /**
   * Like {@link #reserveNext}, but returns null after the timeout, or if the thread is interrupted.
   * The interrupt status is preserved.
   */
  public static @Nullable DecodingMemory tryReserveNext(long bytes, Duration timeout) {
    PROCESSOR_RELEASE.get().run();
    var memory = new DecodingMemory(bytes);
    try {
      return FREE_BYTES.tryAcquire(memory.bytes, timeout.toNanos(), TimeUnit.NANOSECONDS)
          ? memory
          : null;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return null;
    }
  }

  /**
   * Blocks until the memory is free, even if the thread is interrupted. Owners take turns. The
   * caller must not hold a reservation.
   */
  public static DecodingMemory reserve(long bytes) {
    DecodingMemory memory = tryReserve(bytes);
    if (memory != null) {
      return memory;
    }
    PROCESSOR_RELEASE.get().run();
    try (var _ = NEXT_TO_RESERVE.acquire()) {
      return reserveNext(bytes);
    }
  }

  /**
   * Like {@link #reserve}, but ahead of the owners that wait for their turn. Something else must
   * bound the number of callers.
   */
  public static DecodingMemory reserveNext(long bytes) {
    PROCESSOR_RELEASE.get().run();
    var memory = new DecodingMemory(bytes);
    FREE_BYTES.acquireUninterruptibly(memory.bytes);
    return memory;
  }

  @Override
  public void close() {
    FREE_BYTES.release(bytes);
  }
}
