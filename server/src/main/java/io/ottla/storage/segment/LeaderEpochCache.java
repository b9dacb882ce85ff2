package io.ottla.storage.segment;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The leader epochs that appended a log's records, with the first offset of each. Immutable. */
public record LeaderEpochCache(List<EpochStart> epochs) {
  public LeaderEpochCache {
    epochs = List.copyOf(epochs);
  }

  /** An epoch and the offset behind the last one that it appended. Immutable. */
  public record End(int epoch, long endOffset) {}

  /** The latest epoch; -1 if nothing was ever appended. */
  public int latestEpoch() {
    return epochs.isEmpty() ? -1 : epochs.getLast().epoch();
  }

  /** Returns the epoch that appended an offset of the log; -1 if nothing was ever appended. */
  public int epochAt(long offset) {
    if (epochs.isEmpty()) {
      return -1;
    }
    return epochs.get(Math.max(0, lastWith(start -> start.startOffset() <= offset))).epoch();
  }

  /**
   * Returns where an epoch ended in this log: the largest known epoch up to {@code epoch}, and the
   * offset behind its records. If all known epochs are later, the answer is {@code epoch} itself
   * and the first known offset.
   *
   * @param endOffset the log's end
   */
  public End endOf(int epoch, long endOffset) {
    int index = lastWith(start -> start.epoch() <= epoch);
    int next = index + 1;
    return new End(
        index < 0 ? epoch : epochs.get(index).epoch(),
        next == epochs.size() ? endOffset : epochs.get(next).startOffset());
  }

  /** Returns the index of the last epoch with a property that only the first ones have, or -1. */
  private int lastWith(Predicate<EpochStart> property) {
    int low = 0;
    int high = epochs.size() - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      if (property.test(epochs.get(middle))) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return high;
  }

  /** Returns the history after an append; the same object if the epoch is the latest one. */
  public LeaderEpochCache withAppend(int epoch, long offset) {
    if (epoch == latestEpoch()) {
      return this;
    }
    if (epoch < latestEpoch()) {
      throw new IllegalStateException(
          "the leader's epoch goes back: epoch=%d latestEpoch=%d".formatted(epoch, latestEpoch()));
    }
    List<EpochStart> longer = new ArrayList<>(epochs);
    longer.add(new EpochStart(epoch, offset));
    return new LeaderEpochCache(longer);
  }

  /** Returns the history from {@code startOffset} on; the latest epoch is always kept. */
  public LeaderEpochCache trimmedTo(long startOffset) {
    int first = 0;
    while (first + 1 < epochs.size() && epochs.get(first + 1).startOffset() <= startOffset) {
      first++;
    }
    if (epochs.isEmpty() || epochs.get(first).startOffset() >= startOffset) {
      return this;
    }
    List<EpochStart> shorter = new ArrayList<>(epochs.subList(first, epochs.size()));
    shorter.set(0, new EpochStart(shorter.getFirst().epoch(), startOffset));
    return new LeaderEpochCache(shorter);
  }

  /** A leader epoch and the first offset that it appended. Immutable. */
  public record EpochStart(int epoch, long startOffset) {}
}
