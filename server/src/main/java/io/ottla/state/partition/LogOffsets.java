package io.ottla.state.partition;

import io.ottla.storage.log.PartitionLog;

/**
 * The three offsets that bound a partition's log. Immutable.
 *
 * <p>Invariant: {@code logStartOffset <= lastStableOffset <= logEndOffset}. The last two differ
 * only while a transaction is open (KIP-98). There is no separate high watermark, because a log
 * contains only replicated records.
 *
 * @param logStartOffset the first offset that has not been deleted
 * @param lastStableOffset the first offset of the earliest open transaction, or the log end offset
 *     if none is open. It is the exclusive limit of committed reads, lag, compaction and deletion
 * @param logEndOffset the offset that the next record will get. It is the inclusive limit of
 *     positions and committed offsets
 */
public record LogOffsets(long logStartOffset, long lastStableOffset, long logEndOffset) {

  public LogOffsets {
    if (logStartOffset > lastStableOffset || lastStableOffset > logEndOffset) {
      throw new IllegalArgumentException(
          "offsets are out of order: logStartOffset=%d lastStableOffset=%d logEndOffset=%d"
              .formatted(logStartOffset, lastStableOffset, logEndOffset));
    }
  }

  /** Returns the current offsets of a log, which may be written concurrently. */
  public static LogOffsets of(PartitionLog log) {
    // None of them ever decreases, so reading them in ascending order preserves the invariant.
    return new LogOffsets(log.startOffset(), log.lastStableOffset(), log.endOffset());
  }

  /**
   * Returns whether a reader may be positioned at the offset. A position past the last stable
   * offset is valid; the reader waits there.
   */
  public boolean isValidPosition(long offset) {
    return logStartOffset <= offset && offset <= logEndOffset;
  }

  /** Returns the number of retained offsets from a position up to the last stable offset. */
  public long lag(long position) {
    return Math.max(0, lastStableOffset - Math.max(position, logStartOffset));
  }

  /** Returns the higher of each offset, which combines the views of two replicas. */
  public LogOffsets max(LogOffsets other) {
    return new LogOffsets(
        Math.max(logStartOffset, other.logStartOffset),
        Math.max(lastStableOffset, other.lastStableOffset),
        Math.max(logEndOffset, other.logEndOffset));
  }
}
