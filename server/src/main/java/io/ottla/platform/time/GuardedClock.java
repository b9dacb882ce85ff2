package io.ottla.platform.time;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A clock that decides which data is old enough to be deleted, and that gives entries their time.
 * While a process runs, it follows the monotonic clock, so changes of the wall clock have no
 * effect. Only the time during which no process ran comes from the wall clock, and this time is
 * believed slowly.
 *
 * <h2>The rule</h2>
 *
 * The clock starts at the end of the previous process, plus the time that has passed since by the
 * wall clock. This stretch is a {@link Gap}. A gap of up to a minute counts in {@link #ageMs} at
 * once. A longer gap counts only after the wall clock has confirmed it for a hundredth of its
 * length, and for at least ten minutes. If the wall clock falls more than a minute behind the time
 * measured since the start, the gap is refuted and never counts. Without a history, all time before
 * the start is one gap. Its length is then measured from the moment whose age is asked for.
 *
 * <h2>Always true</h2>
 *
 * The time {@link #millis} never goes back, in this process and, with a history, from one process
 * to the next. The age {@link #ageMs} is never more than the time that processes have watched
 * since, plus the believed gaps. Entries of this process are newer than all gaps, so their age is
 * exactly the watched time.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. The lock guards {@code gaps}.
 */
public final class GuardedClock implements InstantSource {
  private static final Logger LOG = LoggerFactory.getLogger(GuardedClock.class);

  /** The largest deviation of the wall clock that is ignored. */
  private static final long SMALL_MS = Duration.ofMinutes(1).toMillis();

  private static final long LEAST_STANDING_MS = Duration.ofMinutes(10).toMillis();
  private static final long STANDING_PART = 100;
  private static final int MOST_GAPS = 64;

  /** The earliest time that is used in calculations; sums with it do not overflow. */
  private static final long EARLIEST_MS = Long.MIN_VALUE / 8;

  private final TimeSource time;
  private final long startNanos;
  private final long startMs;
  private final long startWallMs;
  private final Object lock = new Object();
  private List<Gap> gaps;

  private GuardedClock(TimeSource time, long startWallMs, long startMs, List<Gap> gaps) {
    this.time = time;
    this.startNanos = time.nanoTime();
    this.startWallMs = startWallMs;
    this.startMs = startMs;
    this.gaps = gaps;
  }

  /**
   * Starts the clock of a new process; {@code history} is the state that the previous process
   * saved.
   */
  public static GuardedClock start(TimeSource time, Optional<ClockHistory> history) {
    long wallMs = time.millis();
    if (history.isEmpty()) {
      return new GuardedClock(
          time, wallMs, wallMs, List.of(new Gap(Long.MIN_VALUE, wallMs, 0, false)));
    }
    ClockHistory before = history.get();
    long passedMs = wallMs - before.wallMs();
    long startMs = before.guardedMs() + Math.max(0, passedMs);
    if (Math.abs(startMs - wallMs) <= SMALL_MS) {
      startMs = Math.max(before.guardedMs(), wallMs);
    }
    List<Gap> gaps = new ArrayList<>(before.gaps());
    if (passedMs < -SMALL_MS) {
      LOG.warn(
          "the wall clock has gone back while the server was off: byMs={}; what it said is not"
              + " believed",
          -passedMs);
      gaps.replaceAll(gap -> refuted(gap));
    }
    if (startMs - before.guardedMs() > SMALL_MS) {
      gaps.add(new Gap(before.guardedMs(), startMs, 0, false));
    }
    return new GuardedClock(time, wallMs, startMs, bounded(gaps));
  }

  private static Gap refuted(Gap gap) {
    return new Gap(gap.fromMs(), gap.toMs(), gap.stoodMs(), true);
  }

  /** Merges the oldest gaps into one that never counts, so that nothing is deleted too early. */
  private static List<Gap> bounded(List<Gap> gaps) {
    List<Gap> bounded = new ArrayList<>(gaps);
    while (bounded.size() > MOST_GAPS) {
      Gap first = bounded.removeFirst();
      Gap second = bounded.removeFirst();
      bounded.addFirst(new Gap(first.fromMs(), second.toMs(), 0, true));
    }
    return bounded;
  }

  @Override
  public long millis() {
    return startMs + watchedMs();
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }

  /** Returns the wall clock's time, which may jump. Timestamps of events are compared with it. */
  public long wallMs() {
    return time.millis();
  }

  /** Returns the time since this process started. */
  private long watchedMs() {
    return TimeUnit.NANOSECONDS.toMillis(time.nanoTime() - startNanos);
  }

  /**
   * Returns the age of a moment, without gaps that are not believed; negative if the moment is in
   * the future.
   *
   * @param atMs a time of this clock, from this process or an earlier one
   */
  public long ageMs(long atMs) {
    long watchedMs = watchedMs();
    long ofMs = Math.max(EARLIEST_MS, atMs);
    long ageMs = startMs + watchedMs - ofMs;
    if (ofMs >= startMs) {
      return ageMs;
    }
    for (Gap gap : lookAtWall(watchedMs)) {
      long behindMs = gap.behindMs(ofMs);
      if (behindMs > 0 && !isBelieved(gap, behindMs, watchedMs)) {
        ageMs -= behindMs;
      }
    }
    return ageMs;
  }

  private static boolean isBelieved(Gap gap, long lengthMs, long watchedMs) {
    long stoodMs = gap.stoodMs() + watchedMs;
    return !gap.refuted() && stoodMs >= Math.max(LEAST_STANDING_MS, lengthMs / STANDING_PART);
  }

  /** Returns the gaps, after a check whether the wall clock still confirms them. */
  private List<Gap> lookAtWall(long watchedMs) {
    long behindMs = startWallMs + watchedMs - time.millis();
    synchronized (lock) {
      if (behindMs > SMALL_MS && gaps.stream().anyMatch(gap -> !gap.refuted())) {
        LOG.warn(
            "the wall clock has gone back: byMs={}; what it said when the server started is not"
                + " believed, and nothing older is deleted for it",
            behindMs);
        gaps = gaps.stream().map(GuardedClock::refuted).toList();
      } else if (gaps.stream().anyMatch(gap -> isBelievedWhole(gap, watchedMs))) {
        // Removes believed gaps for good: later changes of the wall clock cannot refute them.
        gaps = gaps.stream().filter(gap -> !isBelievedWhole(gap, watchedMs)).toList();
      }
      return gaps;
    }
  }

  private static boolean isBelievedWhole(Gap gap, long watchedMs) {
    return isBelieved(gap, gap.lengthMs(), watchedMs);
  }

  /** Returns the state to save for the next process, at regular intervals and at the end. */
  public ClockHistory history() {
    long watchedMs = watchedMs();
    List<Gap> left = new ArrayList<>();
    for (Gap gap : lookAtWall(watchedMs)) {
      left.add(new Gap(gap.fromMs(), gap.toMs(), gap.stoodMs() + watchedMs, gap.refuted()));
    }
    return new ClockHistory(startMs + watchedMs, time.millis(), left);
  }

  /** Returns the time by which the wall clock is ahead of this one; negative if it is behind. */
  public Duration wallAhead() {
    return Duration.ofMillis(time.millis() - millis());
  }

  /**
   * Returns the total length of the gaps that are not believed yet or are refuted. Old data is
   * deleted later by this time. A gap without a beginning is not counted.
   */
  public Duration notBelieved() {
    long watchedMs = watchedMs();
    long sumMs = 0;
    for (Gap gap : lookAtWall(watchedMs)) {
      sumMs += gap.fromMs() == Long.MIN_VALUE ? 0 : gap.lengthMs();
    }
    return Duration.ofMillis(sumMs);
  }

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
     * Returns a source with this wall clock and the system's monotonic clock. A clock that is
     * already a time source is returned as it is.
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
}
