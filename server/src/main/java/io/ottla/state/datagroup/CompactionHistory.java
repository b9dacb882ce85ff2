package io.ottla.state.datagroup;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * When the tombstones of a partition were first compacted. That time plus {@code
 * delete.retention.ms} is a tombstone's delete horizon, as in KIP-534. Immutable.
 *
 * <p>Invariant: by the time of a pass, all records that are superseded below its end offset had
 * been removed. Omitting a pass can therefore only postpone a horizon.
 *
 * @param passes at most 16 completed passes, in ascending order of their end offsets
 */
public record CompactionHistory(List<Pass> passes) {
  static final CompactionHistory EMPTY = new CompactionHistory(List.of());

  private static final int MAX_PASSES = 16;

  /**
   * A completed compaction pass.
   *
   * @param endOffset the offset below which it left keys unique
   * @param timeMs when it ended, on the leader's guarded clock
   */
  public record Pass(long endOffset, long timeMs) {}

  public CompactionHistory {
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

  /** Adds a pass if it covers new offsets, and drops the passes before the first tombstone. */
  CompactionHistory with(Pass pass, long firstTombstoneOffset) {
    if (!passes.isEmpty() && pass.endOffset() <= passes.getLast().endOffset()) {
      return this;
    }
    List<Pass> updated = new ArrayList<>(passes);
    updated.removeIf(earlier -> earlier.endOffset() <= firstTombstoneOffset);
    updated.add(pass);
    if (updated.size() > MAX_PASSES) {
      updated.remove(indexWithClosestNeighbors(updated));
    }
    return new CompactionHistory(updated);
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
