package io.ottla.cluster.runtime.cluster;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches a value that rarely changes while its cluster is idle. Not thread-safe.
 *
 * <p>Invariant: the longer maximum age applies only to a value that was computed while the cluster
 * was idle, and only until a call finds it active.
 */
public final class IdleCache<T> {
  private final BooleanSupplier isIdle;
  private final Duration activeMaxAge;
  private final Duration idleMaxAge;
  private @Nullable T value;
  private long computedNanos;
  private boolean hasStayedIdle;

  public IdleCache(BooleanSupplier isIdle, Duration activeMaxAge, Duration idleMaxAge) {
    this.isIdle = isIdle;
    this.activeMaxAge = activeMaxAge;
    this.idleMaxAge = idleMaxAge;
  }

  /** Returns the cached value, or computes a new one if it has expired. */
  public T get(Supplier<T> computation) {
    boolean isIdleNow = isIdle.getAsBoolean();
    hasStayedIdle &= isIdleNow;
    Duration maxAge = hasStayedIdle ? idleMaxAge : activeMaxAge;
    long nowNanos = System.nanoTime();
    if (value == null || nowNanos - computedNanos >= maxAge.toNanos()) {
      value = computation.get();
      computedNanos = nowNanos;
      hasStayedIdle = isIdleNow;
    }
    return value;
  }
}
