package io.ottla.storage.log;

import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;

/**
 * When the offsets of a log were appended, which record batches do not store. Thread-safe.
 *
 * <p>Time is divided into intervals, and each keeps one {@link Mark}, of its last append. Older
 * intervals are longer, so a log that is written continuously has about 45 marks after an hour, and
 * 75 after a week. An age that is computed from a mark is never too high. It is too low by at most
 * a quarter, or by about a second.
 */
public final class AppendTimes {
  private static final long MIN_INTERVAL_MS = 1024;
  private static final int INTERVALS_PER_DOUBLING = 4;

  /** The marks in ascending order, as two arrays whose first {@link #count} elements are used. */
  private long[] endOffsets;

  private long[] timesMs;
  private int count;

  /** States that all offsets below {@code endOffset} were appended by this guarded time. */
  public record Mark(long endOffset, long timeMs) {}

  AppendTimes(List<Mark> marks) {
    endOffsets = marks.stream().mapToLong(Mark::endOffset).toArray();
    timesMs = marks.stream().mapToLong(Mark::timeMs).toArray();
    count = marks.size();
  }

  /** Records an append, after which the log ends at the given offset. */
  synchronized void add(long endOffset, long appendTimeMs) {
    long nowMs = count == 0 ? appendTimeMs : Math.max(appendTimeMs, timesMs[count - 1]);
    if (count == 0 || !isSameInterval(timesMs[count - 1], nowMs, nowMs)) {
      mergeIntervals(nowMs);
      if (count == timesMs.length) {
        endOffsets = Arrays.copyOf(endOffsets, count + 2);
        timesMs = Arrays.copyOf(timesMs, count + 2);
      }
      count++;
    }
    endOffsets[count - 1] = endOffset;
    timesMs[count - 1] = nowMs;
  }

  private void mergeIntervals(long nowMs) {
    int kept = 0;
    for (int i = 0; i < count; i++) {
      if (i == count - 1 || !isSameInterval(timesMs[i], timesMs[i + 1], nowMs)) {
        endOffsets[kept] = endOffsets[i];
        timesMs[kept++] = timesMs[i];
      }
    }
    count = kept;
  }

  /** Intervals are aligned powers of two, so that repeated merges do not add up their errors. */
  private static boolean isSameInterval(long earlierMs, long laterMs, long nowMs) {
    long lengthMs =
        Math.max(MIN_INTERVAL_MS, Long.highestOneBit(nowMs - earlierMs) / INTERVALS_PER_DOUBLING);
    return Math.floorDiv(earlierMs, lengthMs) == Math.floorDiv(laterMs, lengthMs);
  }

  /** Returns the guarded time by which an offset had been appended, or empty if it has not been. */
  public synchronized OptionalLong appendedByMs(long offset) {
    int found = Arrays.binarySearch(endOffsets, 0, count, offset + 1);
    int index = found < 0 ? -found - 1 : found;
    return index < count ? OptionalLong.of(timesMs[index]) : OptionalLong.empty();
  }

  synchronized List<Mark> marks() {
    return IntStream.range(0, count).mapToObj(i -> new Mark(endOffsets[i], timesMs[i])).toList();
  }

  synchronized long heapBytes() {
    return 2L * Long.BYTES * count;
  }
}
