package io.ottla.broker.time;

import java.time.Instant;
import java.time.InstantSource;

/**
 * A source of time with two clocks: a wall clock, which people and programs can set, and a
 * monotonic clock, which only counts. Thread-safe.
 */
public interface TimeSource extends InstantSource {
  /**
   * Returns nanoseconds since an arbitrary moment, as {@link System#nanoTime} does; only
   * differences have a meaning.
   */
  long nanoTime();

  /**
   * Returns a source with this wall clock and the system's monotonic clock. A clock that is already
   * a time source is returned as it is.
   */
  static TimeSource of(InstantSource wall) {
    return wall instanceof TimeSource both ? both : new OfSystem(wall);
  }

  /** A source with a given wall clock and the system's monotonic clock. */
  record OfSystem(InstantSource wall) implements TimeSource {
    @Override
    public Instant instant() {
      return wall.instant();
    }

    @Override
    public long millis() {
      return wall.millis();
    }

    @Override
    public long nanoTime() {
      return System.nanoTime();
    }
  }
}
