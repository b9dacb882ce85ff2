package io.ottla.platform.time;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The two clocks of a cluster. The <em>guarded time</em> ({@link #millis}) measures ages. While the
 * process runs, it follows the monotonic clock, so it can differ from Unix time by any amount and
 * must not be shown to users. Due times and timestamps use the wall clock ({@link #wallMs}).
 *
 * <h2>Downtime</h2>
 *
 * The clock starts at the time saved by the previous process, plus the wall-clock time elapsed
 * since then. That interval is a {@link Gap}. A gap of up to one minute counts towards {@link
 * #ageMs} immediately. A longer gap counts only after the server has run for 1% of the gap's
 * length, and for at least ten minutes. If the wall clock meanwhile falls more than one minute
 * behind the monotonic clock, the gap is invalidated and never counts.
 *
 * <p>Until the wall clock {@linkplain TimeSource#hasQuorum has a quorum}, no downtime is added.
 *
 * <p>Without a history, all time before startup is a single gap, whose length is measured from the
 * timestamp passed to {@link #ageMs}.
 *
 * <p>The clock also {@linkplain #catchUpTo catches up} with the guarded times of other nodes and of
 * applied entries. More than a minute of time that it skips in this way is a gap too.
 *
 * <p>A restored cluster also has <em>backup periods</em>, in which its data existed only in a
 * backup. They never count. Its data therefore continues with the age that it had at the restore
 * point.
 *
 * <h2>Invariants</h2>
 *
 * {@link #millis} never decreases within a process or, given a history, across restarts. {@link
 * #ageMs} never exceeds the total uptime since the timestamp plus the trusted gaps. The age of a
 * timestamp that is newer than all gaps is exactly the elapsed guarded time.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. The lock guards {@code gaps}, {@code beforeDowntime}, {@code expectedSkewMs} and
 * writes of {@code origin}.
 *
 * <h2>Display</h2>
 *
 * <p>Some guarded times are converted for display, with the present difference between the clocks:
 * when a member was last seen, when a transaction began, when a directory was quarantined, and the
 * times of groups in the SQL catalog. So these shift after a suspension. The records of {@code
 * __consumer_offsets} have true timestamps, and name their guarded times {@code *_guarded_ms}.
 */
public final class GuardedClock implements InstantSource {
  private static final Logger LOG = LoggerFactory.getLogger(GuardedClock.class);

  /** Wall-clock deviations up to this size are ignored. */
  private static final long TOLERANCE_MS = Duration.ofMinutes(1).toMillis();

  private static final long MIN_CONFIRMATION_MS = Duration.ofMinutes(10).toMillis();
  private static final long CONFIRMATION_DIVISOR = 100;
  private static final int MAX_GAPS = 64;

  /** Timestamps are clamped to this lower bound to avoid overflow. */
  private static final long MIN_TIME_MS = Long.MIN_VALUE / 8;

  private final TimeSource time;
  private final long startNanos;
  private final List<Gap> backupPeriods;
  private final Object lock = new Object();
  private List<Gap> gaps;
  private volatile Origin origin;

  /** How far the wall clock is ahead if the gaps that are still valid were measured correctly. */
  private long expectedSkewMs;

  /** The state of the previous process, while the downtime since then has yet to be added. */
  private Optional<ClockHistory> beforeDowntime = Optional.empty();

  /** The guarded time at a reading of the monotonic clock. No gap ends after it. */
  private record Origin(long guardedMs, long nanos) {}

  private GuardedClock(
      TimeSource time,
      long startNanos,
      long startWallMs,
      long startMs,
      List<Gap> gaps,
      List<Gap> backupPeriods) {
    this.time = time;
    this.startNanos = startNanos;
    this.origin = new Origin(startMs, startNanos);
    this.expectedSkewMs = startWallMs - startMs;
    this.gaps = gaps;
    this.backupPeriods = List.copyOf(backupPeriods);
  }

  /** Starts the clock, resuming from the state saved by the previous process, if any. */
  public static GuardedClock start(TimeSource time, Optional<ClockHistory> history) {
    return start(time, history, List.of(), OptionalLong.empty());
  }

  /** Starts a clock at the wall-clock time, for an owner that has no data to expire. */
  public static GuardedClock withoutHistory(InstantSource wallClock) {
    return start(TimeSource.of(wallClock), Optional.empty());
  }

  /**
   * Starts the clock of a cluster that may have been restored, or may run on other nodes.
   *
   * @param peerMs the guarded time of the other nodes, which overrides the measured downtime
   */
  public static GuardedClock start(
      TimeSource time,
      Optional<ClockHistory> history,
      List<Gap> backupPeriods,
      OptionalLong peerMs) {
    boolean hasQuorum = time.hasQuorum();
    // Any time between these two readings would become a permanent lag.
    long wallMs = time.millis();
    long startNanos = time.nanoTime();
    if (history.isEmpty()) {
      long startMs = peerMs.orElse(wallMs);
      List<Gap> allEarlierTime = List.of(Gap.before(startMs));
      return new GuardedClock(time, startNanos, wallMs, startMs, allEarlierTime, backupPeriods);
    }
    ClockHistory previous = history.get();
    long downtimeMs = wallMs - previous.wallMs();
    long startMs = previous.guardedMs() + Math.max(0, downtimeMs);
    if (Math.abs(startMs - wallMs) <= TOLERANCE_MS) {
      startMs = Math.max(previous.guardedMs(), wallMs);
    }
    long measuredMs = startMs;
    startMs = Math.clamp(peerMs.orElse(hasQuorum ? startMs : 0), previous.guardedMs(), startMs);
    List<Gap> gaps = new ArrayList<>(previous.gaps());
    if (downtimeMs < -TOLERANCE_MS) {
      LOG.warn(
          "wall clock moved backwards while the server was down, unconfirmed downtime will not"
              + " count towards retention: byMs={}",
          -downtimeMs);
      gaps.replaceAll(gap -> invalidate(gap));
    }
    if (startMs - previous.guardedMs() > TOLERANCE_MS) {
      gaps.add(new Gap(previous.guardedMs(), startMs, 0, false));
    }
    var clock =
        new GuardedClock(time, startNanos, wallMs, startMs, mergeExcessGaps(gaps), backupPeriods);
    // This node or a peer may add the downtime later, which must not look like a step back.
    clock.expectedSkewMs = wallMs - measuredMs;
    clock.beforeDowntime = hasQuorum || peerMs.isPresent() ? Optional.empty() : history;
    peerMs.ifPresent(clock::catchUpTo);
    return clock;
  }

  /** Adds the downtime that could not be measured at startup, once the wall clock has a quorum. */
  void addDeferredDowntime() {
    if (!time.hasQuorum()) {
      return;
    }
    long wallMs = time.millis();
    synchronized (lock) {
      beforeDowntime.ifPresent(
          previous -> catchUpTo(previous.guardedMs() + wallMs - previous.wallMs()));
      beforeDowntime = Optional.empty();
    }
  }

  private static Gap invalidate(Gap gap) {
    return new Gap(gap.fromMs(), gap.toMs(), gap.confirmedMs(), true);
  }

  /**
   * Limits the number of gaps by merging the oldest. The merged gap is invalidated, so that nothing
   * is deleted too early.
   */
  private static List<Gap> mergeExcessGaps(List<Gap> gaps) {
    List<Gap> merged = new ArrayList<>(gaps);
    while (merged.size() > MAX_GAPS) {
      Gap first = merged.removeFirst();
      Gap second = merged.removeFirst();
      merged.addFirst(new Gap(first.fromMs(), second.toMs(), 0, true));
    }
    return merged;
  }

  /** Returns the guarded time in milliseconds, which is only for measuring ages and intervals. */
  @Override
  public long millis() {
    Origin current = origin;
    return current.guardedMs() + TimeUnit.NANOSECONDS.toMillis(time.nanoTime() - current.nanos());
  }

  @Override
  public Instant instant() {
    return Instant.ofEpochMilli(millis());
  }

  /**
   * Advances to a guarded time that another node or an earlier process has reached, unless this
   * clock is already there. Does not block.
   */
  public void catchUpTo(long guardedMs) {
    if (guardedMs <= millis()) {
      return;
    }
    synchronized (lock) {
      long fromMs = millis();
      if (guardedMs - fromMs > TOLERANCE_MS) {
        List<Gap> extended = new ArrayList<>(gaps);
        // Only the uptime from now on confirms the gap.
        extended.add(new Gap(fromMs, guardedMs, -uptimeMs(), false));
        gaps = mergeExcessGaps(extended);
      }
      if (guardedMs > fromMs) {
        origin = new Origin(guardedMs, time.nanoTime());
      }
    }
  }

  /** Returns the current time by both clocks. */
  public ClockReading now() {
    return new ClockReading(millis(), wallMs());
  }

  /**
   * Returns the wall-clock time in epoch milliseconds, which may step in either direction. In a
   * multi-node deployment, it is the median of the nodes' clocks.
   */
  public long wallMs() {
    return time.millis();
  }

  /**
   * Returns the wall-clock time from which a delay counts; see {@link TimeSource#confirmedMillis}.
   */
  public long confirmedWallMs() {
    return time.confirmedMillis();
  }

  /** Returns the source of {@link #wallMs}. */
  public InstantSource wallClock() {
    return time;
  }

  /** Returns the monotonic time elapsed since this clock was started. */
  public long uptimeMs() {
    return TimeUnit.NANOSECONDS.toMillis(time.nanoTime() - startNanos);
  }

  /**
   * Returns the age of a timestamp, excluding untrusted gaps and backup periods. The age is
   * negative if the timestamp is in the future.
   *
   * @param atMs a reading of this clock, from this process or an earlier one
   */
  public long ageMs(long atMs) {
    long uptimeMs = uptimeMs();
    long clampedMs = ageOriginMs(atMs);
    long ageMs = millis() - clampedMs;
    if (clampedMs >= origin.guardedMs()) {
      return ageMs;
    }
    for (Gap gap : refreshGaps(uptimeMs)) {
      long overlapMs = gap.lengthAfterMs(clampedMs);
      if (overlapMs > 0 && !isTrusted(gap, overlapMs, uptimeMs)) {
        ageMs -= overlapMs;
      }
    }
    return ageMs;
  }

  /**
   * Returns the time from which {@link #ageMs} counts once all downtime is trusted. It is later
   * than the timestamp by the backup periods since then.
   */
  public long ageOriginMs(long atMs) {
    long originMs = Math.max(MIN_TIME_MS, atMs);
    for (Gap period : backupPeriods) {
      originMs += period.lengthAfterMs(atMs);
    }
    return originMs;
  }

  /** Like {@link #ageOriginMs}, as the wall-clock time that is equally long ago. */
  public long ageOriginWallMs(long atMs) {
    return now().toWallMs(ageOriginMs(atMs));
  }

  private static boolean isTrusted(Gap gap, long lengthMs, long uptimeMs) {
    long confirmedMs = gap.confirmedMs() + uptimeMs;
    return !gap.invalidated()
        && confirmedMs >= Math.max(MIN_CONFIRMATION_MS, lengthMs / CONFIRMATION_DIVISOR);
  }

  /**
   * Invalidates the gaps if the wall clock has moved backwards, and otherwise drops those that are
   * now trusted. Returns the remaining gaps.
   */
  private List<Gap> refreshGaps(long uptimeMs) {
    long skewMs = wallClockSkew().toMillis();
    synchronized (lock) {
      long wallLagMs = expectedSkewMs - skewMs;
      if (wallLagMs > TOLERANCE_MS) {
        expectedSkewMs = skewMs;
      }
      if (wallLagMs > TOLERANCE_MS && gaps.stream().anyMatch(gap -> !gap.invalidated())) {
        LOG.warn(
            "wall clock moved backwards, unconfirmed downtime will not count towards retention:"
                + " byMs={}",
            wallLagMs);
        gaps = gaps.stream().map(GuardedClock::invalidate).toList();
      } else if (gaps.stream().anyMatch(gap -> isFullyTrusted(gap, uptimeMs))) {
        // Trust is permanent: a later wall-clock change cannot invalidate a removed gap.
        gaps = gaps.stream().filter(gap -> !isFullyTrusted(gap, uptimeMs)).toList();
      }
      return gaps;
    }
  }

  private static boolean isFullyTrusted(Gap gap, long uptimeMs) {
    return isTrusted(gap, gap.lengthMs(), uptimeMs);
  }

  /** Returns the state to persist, which the owner does periodically and at shutdown. */
  public ClockHistory history() {
    long uptimeMs = uptimeMs();
    List<Gap> remainingGaps = new ArrayList<>();
    for (Gap gap : refreshGaps(uptimeMs)) {
      remainingGaps.add(
          new Gap(gap.fromMs(), gap.toMs(), gap.confirmedMs() + uptimeMs, gap.invalidated()));
    }
    return new ClockHistory(millis(), time.millis(), remainingGaps);
  }

  /** Returns how far the wall clock is ahead of this clock; negative if it is behind. */
  Duration wallClockSkew() {
    return Duration.ofMillis(time.millis() - millis());
  }

  /**
   * Returns the total length of the gaps that are invalidated or not yet trusted, which is how much
   * the deletion of old data is delayed. A gap with an unbounded start is excluded.
   */
  public Duration untrustedTime() {
    long uptimeMs = uptimeMs();
    long sumMs = 0;
    for (Gap gap : refreshGaps(uptimeMs)) {
      sumMs += gap.fromMs() == Long.MIN_VALUE ? 0 : gap.lengthMs();
    }
    return Duration.ofMillis(sumMs);
  }

  /** Provides both a wall clock, which can be adjusted, and a monotonic clock. Thread-safe. */
  public interface TimeSource extends InstantSource {
    /**
     * Returns nanoseconds since an arbitrary origin, like {@link System#nanoTime}. Only differences
     * are meaningful.
     */
    long nanoTime();

    /**
     * Like {@link #millis}, but may block for a few seconds right after a step of the local clock,
     * until other nodes have shown whether it was right.
     */
    default long confirmedMillis() {
      return millis();
    }

    /** Returns whether {@link #millis} is based on the clocks of a majority of the nodes. */
    default boolean hasQuorum() {
      return true;
    }

    /**
     * Combines the given wall clock with the system's monotonic clock. Returns the argument itself
     * if it is already a {@code TimeSource}.
     */
    static TimeSource of(InstantSource wall) {
      return wall instanceof TimeSource source ? source : new SystemTimeSource(wall);
    }

    /** A source with a given wall clock and the system's monotonic clock. */
    record SystemTimeSource(InstantSource wall) implements TimeSource {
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
