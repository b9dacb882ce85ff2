package io.ottla.storage.segment;

import java.io.IOException;

/** Estimates sizes within a segment from its offset index, without reading batches. Thread-safe. */
public record SegmentSizes(Segment segment) {
  /**
   * Estimates the size of the batches from {@code offset} to the end of the segment. May
   * overestimate by the distance between two index entries, but never underestimates. An offloaded
   * segment counts in full.
   */
  public long estimateBytesFrom(long offset) throws IOException {
    long sizeBytes = segment.summary().sizeBytes();
    if (segment.isRemote()) {
      return sizeBytes;
    }
    return segment.withIndexes((_, indexes) -> {
      SparseIndex.Entry entry = indexes.offsets().floorByKey(offset - segment.baseOffset());
      return entry == null ? sizeBytes : Math.max(0, sizeBytes - entry.value());
    });
  }
}
