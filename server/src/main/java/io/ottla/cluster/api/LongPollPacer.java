package io.ottla.cluster.api;

import java.time.Duration;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Makes the long polls of one node and topic pass their read barriers together.
 *
 * <p>A read can only use a barrier that started after it arrived. The clients that one event has
 * woken return one after another, so most of them just miss the barrier in flight and need another.
 * After polls have overlapped, the next one therefore begins a pause. All polls that arrive during
 * it start at its end, and one barrier per data group serves them. The pause grows with the number
 * of polls that overlapped, and with the time that their read took. A poll that overlaps no other
 * causes no pause.
 *
 * <p>Invariant: the pacer only decides when a read starts, at most {@link #MAX_PAUSE} after it has
 * arrived. It never lets a read use an older barrier, so reads remain linearizable.
 *
 * <p>Thread-safe. The monitor guards the mutable fields, and is not held during a pause or a read.
 */
public final class LongPollPacer {
  static final Duration MAX_PAUSE = Duration.ofMillis(40);

  /** What each other poll adds to a pause, as a multiple of the duration of the latest read. */
  private static final int PAUSE_PER_POLL = 3;

  /** The number of unread events from which a pause could limit a reader's throughput. */
  private static final int MIN_BACKLOG_EVENTS = 16;

  private final LongSupplier nanoClock;
  private final Sleeper sleeper;

  /** The number of polls that are pausing or in their first read. */
  private int pollCount;

  private long pauseEndNanos;
  private long nextPauseNanos;

  interface Sleeper {
    void sleep(Duration duration) throws InterruptedException;
  }

  LongPollPacer(LongSupplier nanoClock, Sleeper sleeper) {
    this.nanoClock = nanoClock;
    this.sleeper = sleeper;
    this.pauseEndNanos = nanoClock.getAsLong();
  }

  /**
   * Runs the first read of a request on the calling thread, after the current pause. A request with
   * a backlog, or that may not wait as long as the longest pause, reads immediately.
   *
   * @param maxWait how long the client is willing to wait for events
   * @param maxEvents the number of events that fill the response
   * @param unreadEvents estimates the events that are available; must not block
   * @param read passes the read barriers and reads, without waiting for events
   */
  public <T> T pace(Duration maxWait, int maxEvents, LongSupplier unreadEvents, Supplier<T> read)
      throws InterruptedException {
    if (maxWait.compareTo(MAX_PAUSE) < 0
        || unreadEvents.getAsLong() >= Math.min(maxEvents, MIN_BACKLOG_EVENTS)) {
      return read.get();
    }
    long pauseNanos = enter(nanoClock.getAsLong());
    long readNanos = 0;
    try {
      if (pauseNanos > 0) {
        sleeper.sleep(Duration.ofNanos(Math.min(pauseNanos, MAX_PAUSE.toNanos())));
      }
      long startNanos = nanoClock.getAsLong();
      T result = read.get();
      readNanos = nanoClock.getAsLong() - startNanos;
      return result;
    } finally {
      leave(readNanos);
    }
  }

  /** Returns the rest of the current pause, or begins the next. */
  private synchronized long enter(long nowNanos) {
    pollCount++;
    if (nowNanos - pauseEndNanos >= 0) {
      pauseEndNanos = nowNanos + nextPauseNanos;
      nextPauseNanos = 0;
    }
    return pauseEndNanos - nowNanos;
  }

  private synchronized void leave(long readNanos) {
    pollCount--;
    nextPauseNanos =
        Math.clamp(readNanos * PAUSE_PER_POLL * pollCount, nextPauseNanos, MAX_PAUSE.toNanos());
  }
}
