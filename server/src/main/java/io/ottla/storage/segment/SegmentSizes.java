package io.ottla.storage.segment;

import java.io.IOException;

/** Measures parts of a segment by its index, without reading batches. Thread-safe. */
public record SegmentSizes(Segment segment) {
  /**
   * Returns about the size of the batches from {@code offset} to the end, in bytes. The result may
   * be too large by the distance of two index entries, never too small.
   */
  public long bytesFrom(long offset) throws IOException {
    long sizeBytes = segment.summary().sizeBytes();
    OffsetIndex offsets = segment.indexes().offsets();
    int entry = offsets.floor(offset - segment.baseOffset());
    return entry < 0 ? sizeBytes : Math.max(0, sizeBytes - offsets.positionBytes(entry));
  }
}
