package io.ottla.storage.segment;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * The latest leader epochs of a log, each with its start offset, in ascending order. Immutable.
 *
 * <p>Earlier offsets are attributed to the first of these epochs. That is an upper bound, so a
 * reader of those offsets is never told that the log was truncated.
 */
public record LeaderEpochCache(List<EpochStart> epochs) {
  /** Without a limit, a log that is never trimmed would grow on the heap with each election. */
  public static final int MAX_EPOCHS = 32;

  public LeaderEpochCache {
    epochs = List.copyOf(epochs);
  }

  /** A leader epoch and its exclusive end offset. Immutable. */
  public record EpochEndOffset(int epoch, long endOffset) {}

  /** Returns the latest epoch, or -1 if nothing has been appended. */
  public int latestEpoch() {
    return epochs.isEmpty() ? -1 : epochs.getLast().epoch();
  }

  /** Returns the first offset whose epoch is known exactly, or 0 if nothing has been appended. */
  long firstKnownOffset() {
    return epochs.isEmpty() ? 0 : epochs.getFirst().startOffset();
  }

  /** Returns the epoch in which an offset was appended, or -1 if nothing has been appended. */
  public int epochAt(long offset) {
    if (epochs.isEmpty()) {
      return -1;
    }
    return epochs
        .get(Math.max(0, lastIndexMatching(entry -> entry.startOffset() <= offset)))
        .epoch();
  }

  /**
   * Returns the largest known epoch that is at most {@code epoch}, with its exclusive end offset.
   * If all known epochs are greater, returns {@code epoch} itself with the first known offset.
   *
   * @param logEndOffset the log end offset, which is the end of the latest epoch
   */
  public EpochEndOffset endOffsetFor(int epoch, long logEndOffset) {
    int index = lastIndexMatching(entry -> entry.epoch() <= epoch);
    int next = index + 1;
    return new EpochEndOffset(
        index < 0 ? epoch : epochs.get(index).epoch(),
        next == epochs.size() ? logEndOffset : epochs.get(next).startOffset());
  }

  /**
   * Binary-searches for the last matching epoch, and returns its index or -1. The matching epochs
   * must form a prefix of the list.
   */
  private int lastIndexMatching(Predicate<EpochStart> predicate) {
    int low = 0;
    int high = epochs.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (predicate.test(epochs.get(middle))) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  /**
   * Returns the cache after an append at the given offset, or this instance if the epoch is
   * unchanged.
   *
   * @throws IllegalStateException if the epoch is less than the latest epoch
   */
  public LeaderEpochCache withAppend(int epoch, long offset) {
    if (epoch == latestEpoch()) {
      return this;
    }
    if (epoch < latestEpoch()) {
      throw new IllegalStateException(
          "leader epoch must not decrease: epoch=%d latestEpoch=%d"
              .formatted(epoch, latestEpoch()));
    }
    List<EpochStart> updated = new ArrayList<>(epochs);
    updated.add(new EpochStart(epoch, offset));
    return new LeaderEpochCache(
        updated.subList(Math.max(0, updated.size() - MAX_EPOCHS), updated.size()));
  }

  /**
   * Returns the cache for a log that starts at {@code startOffset}. The latest epoch is always
   * retained.
   */
  public LeaderEpochCache trimmedTo(long startOffset) {
    int first = 0;
    while (first + 1 < epochs.size() && epochs.get(first + 1).startOffset() <= startOffset) {
      first++;
    }
    if (epochs.isEmpty() || epochs.get(first).startOffset() >= startOffset) {
      return this;
    }
    List<EpochStart> trimmed = new ArrayList<>(epochs.subList(first, epochs.size()));
    trimmed.set(0, new EpochStart(trimmed.getFirst().epoch(), startOffset));
    return new LeaderEpochCache(trimmed);
  }

  /** A leader epoch and the first offset appended in it. Immutable. */
  public record EpochStart(int epoch, long startOffset) {}
}
