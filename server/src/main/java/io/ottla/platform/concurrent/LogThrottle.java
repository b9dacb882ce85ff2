package io.ottla.platform.concurrent;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Limits the log lines that clients can cause: to a number per minute for each source, and to
 * {@value #MAX_SOURCES} sources per minute, so that many addresses do not help. Thread-safe.
 */
public final class LogThrottle {
  private static final int MAX_SOURCES = 20;
  private static final long WINDOW_NANOS = Duration.ofMinutes(1).toNanos();

  private final int linesPerSource;
  private final LongSupplier nanoClock;

  // Guarded by this.
  private final Map<Object, Integer> linesBySource = new HashMap<>();
  private long windowStartNanos;
  private long omittedLines;

  /** Creates a throttle that permits each source this many lines per minute. */
  public LogThrottle(int linesPerSource) {
    this(linesPerSource, System::nanoTime);
  }

  LogThrottle(int linesPerSource, LongSupplier nanoClock) {
    this.linesPerSource = linesPerSource;
    this.nanoClock = nanoClock;
  }

  /**
   * Returns whether a line may be logged.
   *
   * @param source an immutable value, such as the client's address
   */
  public synchronized boolean tryAcquire(Object source) {
    long nowNanos = nanoClock.getAsLong();
    if (linesBySource.isEmpty() || nowNanos - windowStartNanos >= WINDOW_NANOS) {
      windowStartNanos = nowNanos;
      linesBySource.clear();
    }
    int lines = linesBySource.getOrDefault(source, 0);
    if (lines == linesPerSource || (lines == 0 && linesBySource.size() == MAX_SOURCES)) {
      omittedLines++;
      return false;
    }
    linesBySource.put(source, lines + 1);
    return true;
  }

  /** Returns how many lines of all sources were not permitted since the previous call. */
  public synchronized long takeOmitted() {
    long omitted = omittedLines;
    omittedLines = 0;
    return omitted;
  }
}
