package io.ottla.state.datagroup;

import io.ottla.platform.codec.HeapBytes;
import io.ottla.platform.memory.HeapLimit;
import io.ottla.storage.segment.SegmentSummary;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * How far a partition is compacted, and when its tombstones were first compacted. That time plus
 * {@code delete.retention.ms} is a tombstone's delete horizon, as in KIP-534. Immutable.
 *
 * <p>Invariant: by the time of a pass, all records that are superseded below its end offset had
 * been removed. Omitting a pass can therefore only postpone a horizon.
 *
 * @param cleanOffset the offset below which keys are unique
 * @param passes at most 16 completed passes, in ascending order of their end offsets. The first one
 *     covers the oldest retained tombstone; empty if there is none below the clean offset
 */
public record CompactionHistory(
    long cleanOffset, @HeapBytes(HeapLimit.MAP_ENTRY_BYTES) List<Pass> passes) {
  static final CompactionHistory EMPTY = new CompactionHistory(0, List.of());

  static final int MAX_PASSES = 16;

  /**
   * A completed compaction pass.
   *
   * @param endOffset the offset below which it left keys unique
   * @param timeMs when it ended, on the leader's guarded clock
   */
  public record Pass(long endOffset, long timeMs) {}

  public CompactionHistory {
    if (passes.size() > MAX_PASSES) {
      throw new IllegalArgumentException("too many passes: " + passes.size());
    }
    passes = List.copyOf(passes);
  }

  /** Returns the time of the first pass that covered an offset, or empty if none did. */
  public OptionalLong compactedAtMs(long offset) {
    for (Pass pass : passes) {
      if (offset < pass.endOffset()) {
        return OptionalLong.of(pass.timeMs());
      }
    }
    return OptionalLong.empty();
  }

  /** Returns the pass that covered the oldest retained tombstone, if there is one. */
  public Optional<Pass> oldestTombstonePass() {
    return passes.stream().findFirst();
  }

  /**
   * Returns those of a partition's segments that extend past the clean offset, and the last one.
   */
  public List<SegmentSummary> dirtySegments(List<SegmentSummary> segments) {
    int first = 0;
    while (first + 1 < segments.size() && segments.get(first + 1).baseOffset() <= cleanOffset) {
      first++;
    }
    return segments.subList(first, segments.size());
  }

  /**
   * Adds a pass if it covers new offsets, and drops the passes before the first tombstone. A pass
   * tells nothing about the tombstones from its end offset on.
   */
  CompactionHistory with(Pass pass, long firstTombstoneOffset) {
    List<Pass> updated = new ArrayList<>(passes);
    if (pass.endOffset() > cleanOffset) {
      updated.add(pass);
    }
    long noTombstonesBelow = Math.min(firstTombstoneOffset, pass.endOffset());
    updated.removeIf(earlier -> earlier.endOffset() <= noTombstonesBelow);
    if (updated.size() > MAX_PASSES) {
      updated.remove(indexWithClosestNeighbors(updated));
    }
    return new CompactionHistory(Math.max(cleanOffset, pass.endOffset()), updated);
  }

  /**
   * Selects the pass to omit. Its tombstones were compacted between its two neighbors, which are at
   * most an eighth of the history's time span apart. That bounds their total delay.
   */
  private static int indexWithClosestNeighbors(List<Pass> passes) {
    int selected = 1;
    long shortestMs = Long.MAX_VALUE;
    for (int i = 1; i < passes.size() - 1; i++) {
      long spanMs = passes.get(i + 1).timeMs() - passes.get(i - 1).timeMs();
      if (spanMs < shortestMs) {
        shortestMs = spanMs;
        selected = i;
      }
    }
    return selected;
  }
}
