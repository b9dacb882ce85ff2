package io.ottla.state.partition;

import io.ottla.storage.segment.LeaderEpochCache;

/**
 * The partition state that readers on other nodes cache to avoid remote calls. Immutable.
 *
 * @param compactableBelow see {@link PartitionReader#compactableBelow}
 * @param directory the partition directory, relative to the broker directory
 * @param stableOffset the reported last stable offset. It may exceed {@code endOffset}, because the
 *     two are not read atomically; use {@link #lastStableOffset}
 */
public record PartitionSummary(
    PartitionId id,
    long startOffset,
    long endOffset,
    long compactableBelow,
    long sizeBytes,
    String directory,
    LeaderEpochCache epochs,
    long stableOffset) {
  /** Returns the last stable offset, capped at the end offset of this summary. */
  public long lastStableOffset() {
    return Math.min(stableOffset, endOffset);
  }
}
