package io.ottla.torture.history;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Verifies that one reader receives consecutive offsets in each partition, with no gaps or rewinds.
 * Confined to the reader's thread.
 */
public final class OffsetContinuityChecker {
  private final String readerName;
  private final Findings findings;
  private final Map<PartitionRef, Long> nextOffsets = new HashMap<>();

  public OffsetContinuityChecker(String readerName, Findings findings) {
    this.readerName = readerName;
    this.findings = findings;
  }

  /** Sets the next expected offset of the partition. */
  public void seek(PartitionRef partition, long offset) {
    nextOffsets.put(partition, offset);
  }

  /** Clears all positions, so that the next event of each partition may have any offset. */
  public void reset() {
    nextOffsets.clear();
  }

  /** Clears the positions of all partitions except the given ones. */
  public void retainOnly(Set<PartitionRef> partitions) {
    nextOffsets.keySet().retainAll(partitions);
  }

  /** Returns whether the next offset of the partition is known. */
  public boolean hasPosition(PartitionRef partition) {
    return nextOffsets.containsKey(partition);
  }

  /**
   * Advances past a received event, and records an anomaly if its offset is not the expected one.
   */
  public void onEvent(PartitionRef partition, long offset) {
    Long expected = nextOffsets.put(partition, offset + 1);
    if (expected != null && expected != offset) {
      findings.add(
          Anomaly.POLL_SKIP_OR_REWIND,
          "%s got %s:%d, expected offset %d".formatted(readerName, partition, offset, expected));
    }
  }

  /** Returns the next expected offset of the partition, or -1 if it is unknown. */
  public long nextOffset(PartitionRef partition) {
    return nextOffsets.getOrDefault(partition, -1L);
  }
}
