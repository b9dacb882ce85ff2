package io.ottla.cluster.runtime;

import io.ottla.platform.time.GuardedClock.TimeSource;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * A time source that the test controls. The wall clock and the monotonic clock advance together, so
 * a change counts as elapsed time and not as a clock jump.
 */
public record TestTime(LongSupplier nowMs) implements TimeSource {
  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(nowMs.getAsLong());
  }

  @Override
  public long nanoTime() {
    return TimeUnit.MILLISECONDS.toNanos(nowMs.getAsLong());
  }
}
