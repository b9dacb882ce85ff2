package io.ottla.replication.replica;

import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The append times that a replica gives to entries while it leads. Each is the clock's time, but
 * not before the time of an applied entry. An applied time that is far ahead was given under a
 * wrong clock, and is ignored. Otherwise, all new entries would get that time until the clock
 * reaches it. Thread-safe.
 */
final class AppendTimes {
  private static final long FAR_MS = 5 * 60 * 1000;

  private final InstantSource clock;
  private final AtomicLong appliedMs = new AtomicLong(Long.MIN_VALUE);

  AppendTimes(InstantSource clock) {
    this.clock = clock;
  }

  /** Called when an entry with this append time is applied. */
  void applied(long appendTimeMs) {
    appliedMs.accumulateAndGet(appendTimeMs, AppendTimes::later);
  }

  /** Returns the append time for a new entry. */
  long next() {
    return later(appliedMs.get(), clock.millis());
  }

  /** Returns {@code now}, or {@code before} if that is a little later. */
  private static long later(long before, long now) {
    return before > now && before - FAR_MS <= now ? before : now;
  }
}
