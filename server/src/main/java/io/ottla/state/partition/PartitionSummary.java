package io.ottla.state.partition;

import io.ottla.storage.segment.LeaderEpochCache;

/** What readers on other nodes keep of a partition, so that they need not ask for it. Immutable. */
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
  public long stableEnd() {
    return Math.min(stableOffset, endOffset);
  }
}
