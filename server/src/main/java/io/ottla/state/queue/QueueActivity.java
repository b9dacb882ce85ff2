package io.ottla.state.queue;

import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.Varint;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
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

  private static final byte[] NO_COUNTS = new byte[0];
  private static final int MAX_VARINT_BYTES = 5;

  // The number of the latest interval with any activity, and its counts.
  private long lastInterval;
  private int accepted;
  private int failed;

  /**
   * The counts of the intervals before it, newest first, as pairs of varints without trailing
   * zeros.
   */
  private byte[] earlierCounts = NO_COUNTS;

  /** Counts are complete only after this time, which is that of the restored checkpoint. */
  long sinceMs = Long.MIN_VALUE;

  long lastWorkerMs;
  long lastAcceptMs;
  long lastUnreadableMs;

  /** The size of the segments that retention would delete if the queue did not need them. */
  long heldBytes;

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
   * @param unreadableMs when the bucket failed to supply an event for a delivery or a scan
   */
  public record LastSeen(long workerMs, long acceptMs, long lossMs, long unreadableMs) {
    public static final LastSeen NONE = new LastSeen(0, 0, 0, 0);

    /** Returns the later of each two times. */
    public LastSeen max(LastSeen other) {
      return new LastSeen(
          Math.max(workerMs, other.workerMs),
          Math.max(acceptMs, other.acceptMs),
          Math.max(lossMs, other.lossMs),
          Math.max(unreadableMs, other.unreadableMs));
    }
  }

  void countAccepted(long events, long nowMs) {
    advanceTo(nowMs / INTERVAL_MS);
    accepted = Math.clamp(accepted + events, 0, Integer.MAX_VALUE);
    lastAcceptMs = nowMs;
  }

  void countFailed(long events, long nowMs) {
    advanceTo(nowMs / INTERVAL_MS);
    failed = Math.clamp(failed + events, 0, Integer.MAX_VALUE);
  }

  void onClockSetBack(ClockStep step) {
    lastInterval = step.shift(lastInterval * INTERVAL_MS) / INTERVAL_MS;
    sinceMs = sinceMs == Long.MIN_VALUE ? sinceMs : step.shift(sinceMs);
    lastWorkerMs = step.shift(lastWorkerMs);
    lastAcceptMs = step.shift(lastAcceptMs);
    lastUnreadableMs = step.shift(lastUnreadableMs);
  }

  private void advanceTo(long interval) {
    if (interval <= lastInterval) {
      return;
    }
    List<Throughput> newestFirst = decode();
    byte[] encoded = new byte[2 * INTERVAL_COUNT * MAX_VARINT_BYTES];
    int position = 0;
    int usedBytes = 0;
    for (int age = 1; age < INTERVAL_COUNT; age++) {
      Throughput counts = countsIn(newestFirst, interval - age);
      position = Varint.put(encoded, position, counts.accepted());
      position = Varint.put(encoded, position, counts.failed());
      usedBytes = counts.equals(Throughput.NONE) ? usedBytes : position;
    }
    earlierCounts = Arrays.copyOf(encoded, usedBytes);
    lastInterval = interval;
    accepted = 0;
    failed = 0;
  }

  /** Returns the counts from {@link #lastInterval} backwards. */
  private List<Throughput> decode() {
    List<Throughput> newestFirst = new ArrayList<>(List.of(new Throughput(accepted, failed)));
    ByteBuffer in = ByteBuffer.wrap(earlierCounts);
    try {
      while (in.hasRemaining()) {
        newestFirst.add(new Throughput(Varint.read(in), Varint.read(in)));
      }
    } catch (CorruptBatchException e) {
      throw new IllegalStateException("cannot decode a queue's throughput", e);
    }
    return newestFirst;
  }

  /** Returns the intervals up to the one that contains a time, oldest first; empty if unknown. */
  List<Optional<Throughput>> throughput(long untilMs) {
    List<Optional<Throughput>> intervals = new ArrayList<>();
    List<Throughput> newestFirst = decode();
    long last = untilMs / INTERVAL_MS;
    for (long interval = last - INTERVAL_COUNT + 1; interval <= last; interval++) {
      boolean isKnown =
          interval * INTERVAL_MS > sinceMs && interval > lastInterval - INTERVAL_COUNT;
      intervals.add(isKnown ? Optional.of(countsIn(newestFirst, interval)) : Optional.empty());
    }
    return intervals;
  }

  private Throughput countsIn(List<Throughput> newestFirst, long interval) {
    long age = lastInterval - interval;
    return age < 0 || age >= newestFirst.size() ? Throughput.NONE : newestFirst.get((int) age);
  }
}
