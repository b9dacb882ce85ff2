package io.ottla.state.partition;

import io.ottla.storage.segment.LeaderEpochCache;
import org.jspecify.annotations.Nullable;

/** What readers on other nodes keep of a partition, so that they need not ask for it. Immutable. */
public record PartitionSummary(
    PartitionId id,
    long startOffset,
    long endOffset,
    long compactableBelow,
    long sizeBytes,
    String directory,
    LeaderEpochCache epochs,
    @Nullable Long stableOffset) {
  /** Returns the stable end. A build from before transactions does not tell one. */
  public long stableEnd() {
    return stableOffset == null ? endOffset : Math.min(stableOffset, endOffset);
  }
}
