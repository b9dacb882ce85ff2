package io.ottla.state.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What one replica has observed of a queue's partition, for monitoring. It is not checkpointed, and
 * never affects the result of a command. Every replica counts deliveries as it applies them, so the
 * counts survive a change of leader. Not thread-safe.
 */
public final class QueueActivity {
  /** The length of an interval. Intervals start at multiples of it. */
  public static final long INTERVAL_MS = 60_000;

  /** The number of intervals that are kept. */
  public static final int INTERVAL_COUNT = 60;

  private static final int[] NO_COUNTS = new int[0];

  /** Ring buffers by interval number, allocated on first use. */
  private int[] accepted = NO_COUNTS;

  private int[] failed = NO_COUNTS;
  private long lastInterval;

  /** Counts are complete only after this time, which is that of the restored checkpoint. */
  long sinceMs = Long.MIN_VALUE;

  long lastWorkerMs;
  long lastAcceptMs;

  /** The numbers of accepted events and of failed deliveries in one interval. */
  public record Throughput(long accepted, long failed) {
    public static final Throughput NONE = new Throughput(0, 0);

    public Throughput plus(Throughput other) {
      return new Throughput(accepted + other.accepted, failed + other.failed);
    }
  }

  /**
   * When things last happened, in epoch milliseconds, or 0 if this replica has not observed them.
   *
   * @param workerMs when a worker asked for events or acknowledged any
   * @param acceptMs when an event was accepted
   * @param lossMs when an event expired or was dropped
   */
  public record LastSeen(long workerMs, long acceptMs, long lossMs) {
    public static final LastSeen NONE = new LastSeen(0, 0, 0);

    /** Returns the later of each two times. */
    public LastSeen max(LastSeen other) {
      return new LastSeen(
          Math.max(workerMs, other.workerMs),
          Math.max(acceptMs, other.acceptMs),
          Math.max(lossMs, other.lossMs));
    }
  }

  void countAccepted(long events, long nowMs) {
    accepted = add(accepted, events, nowMs);
    lastAcceptMs = nowMs;
  }

  void countFailed(long events, long nowMs) {
    failed = add(failed, events, nowMs);
  }

  private int[] add(int[] counts, long events, long nowMs) {
    long interval = nowMs / INTERVAL_MS;
    lastInterval = Math.max(lastInterval, interval - INTERVAL_COUNT);
    while (lastInterval < interval) {
      lastInterval++;
      clear(accepted, lastInterval);
      clear(failed, lastInterval);
    }
    int[] allocated = counts.length == 0 ? new int[INTERVAL_COUNT] : counts;
    int slot = slotOf(interval);
    allocated[slot] = Math.clamp(allocated[slot] + events, 0, Integer.MAX_VALUE);
    return allocated;
  }

  private static void clear(int[] counts, long interval) {
    if (counts.length > 0) {
      counts[slotOf(interval)] = 0;
    }
  }

  /** Returns the intervals up to the one that contains a time, oldest first; empty if unknown. */
  List<Optional<Throughput>> throughput(long untilMs) {
    List<Optional<Throughput>> intervals = new ArrayList<>();
    long last = untilMs / INTERVAL_MS;
    for (long interval = last - INTERVAL_COUNT + 1; interval <= last; interval++) {
      boolean isKnown =
          interval * INTERVAL_MS > sinceMs && interval > lastInterval - INTERVAL_COUNT;
      intervals.add(
          isKnown
              ? Optional.of(new Throughput(countIn(accepted, interval), countIn(failed, interval)))
              : Optional.empty());
    }
    return intervals;
  }

  private int countIn(int[] counts, long interval) {
    return counts.length == 0 || interval > lastInterval ? 0 : counts[slotOf(interval)];
  }

  private static int slotOf(long interval) {
    return Math.floorMod(interval, INTERVAL_COUNT);
  }
}
