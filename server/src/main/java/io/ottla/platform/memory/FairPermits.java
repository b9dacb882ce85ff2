package io.ottla.platform.memory;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Permits for work that takes a bounded time, which the {@linkplain Claimant#current current
 * claimant} acquires. Thread-safe, and not reentrant.
 *
 * <p>Invariant: a claimant holds or awaits at most its percentage of the permits, or one if that is
 * more or it is an end user. Its further requests wait behind its own. Permits are granted in
 * arrival order, so a request waits for a few requests of each other owner, however many they have
 * sent.
 */
public final class FairPermits {
  private final int count;
  private final Semaphore shared;

  /** An entry exists as long as a request refers to its semaphore. */
  private final Cache<Claimant, Semaphore> byClaimant =
      Caffeine.newBuilder().weakValues().executor(Runnable::run).build();

  /** Creates the given number of permits, which must be at least 1. */
  public FairPermits(int count) {
    this.count = count;
    this.shared = new Semaphore(count, true);
  }

  /** An acquired permit, which must be closed exactly once. */
  public final class Permit implements AutoCloseable {
    private final Semaphore own;

    private Permit(Semaphore own) {
      this.own = own;
    }

    @Override
    public void close() {
      shared.release();
      own.release();
    }
  }

  /** Blocks until a permit is free, even if the thread is interrupted. */
  public Permit acquire() {
    Semaphore own = ownSemaphore();
    own.acquireUninterruptibly();
    shared.acquireUninterruptibly();
    return new Permit(own);
  }

  /**
   * Blocks until a permit is free.
   *
   * @return empty if the timeout expires or the wait is interrupted. The interrupt status is
   *     preserved
   */
  public Optional<Permit> tryAcquire(Duration timeout) {
    long deadlineNanos = System.nanoTime() + timeout.toNanos();
    Semaphore own = ownSemaphore();
    if (!tryAcquire(own, deadlineNanos)) {
      return Optional.empty();
    }
    if (!tryAcquire(shared, deadlineNanos)) {
      own.release();
      return Optional.empty();
    }
    return Optional.of(new Permit(own));
  }

  /**
   * Acquires a permit for work that could also wait. Does not block.
   *
   * @return empty if the claimant would exceed half of its percentage of what the others leave
   */
  public synchronized Optional<Permit> tryAcquireSpare() {
    Claimant claimant = Claimant.current();
    int held = limitOf(claimant) - ownSemaphore().availablePermits();
    return 2L * (held + 1) <= claimant.partOf((long) shared.availablePermits() + held)
        ? tryAcquire(Duration.ZERO)
        : Optional.empty();
  }

  /** Returns the number of permits that all claimants hold. */
  public int used() {
    return count - shared.availablePermits();
  }

  private static boolean tryAcquire(Semaphore semaphore, long deadlineNanos) {
    try {
      return semaphore.tryAcquire(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private Semaphore ownSemaphore() {
    return byClaimant.get(Claimant.current(), claimant -> new Semaphore(limitOf(claimant), true));
  }

  private int limitOf(Claimant claimant) {
    return claimant.endUser().isPresent() ? 1 : Math.clamp(claimant.partOf(count), 1, count);
  }
}
