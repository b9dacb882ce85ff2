package io.ottla.storage.log;

import io.ottla.storage.segment.Segment;
import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;

/**
 * The segments of a log in offset order, with the active segment last. Sizes are summed in advance,
 * because appends and reads ask for them, and a log may have tens of thousands of offloaded
 * segments. Immutable, except that the active segment grows.
 */
final class SegmentList extends AbstractList<Segment> implements RandomAccess {
  private final List<Segment> segments;

  /** For each segment, the total size of those before it. */
  private final long[] precedingBytes;

  private final RemoteExtent remoteExtent;
  private final long closedHeapBytes;

  SegmentList(List<Segment> segments) {
    this.segments = List.copyOf(segments);
    this.precedingBytes = new long[segments.size()];
    long remoteBytes = 0;
    long remoteEndOffset = 0;
    long heapBytes = 0;
    for (int i = 0; i < segments.size() - 1; i++) {
      Segment closed = segments.get(i);
      precedingBytes[i + 1] = precedingBytes[i] + closed.summary().sizeBytes();
      heapBytes += closed.heapBytes();
      if (closed.isRemote()) {
        remoteBytes += closed.summary().sizeBytes();
        remoteEndOffset = closed.nextOffset();
      }
    }
    this.closedHeapBytes = heapBytes;
    this.remoteExtent =
        remoteBytes == 0 ? RemoteExtent.NONE : new RemoteExtent(remoteBytes, remoteEndOffset);
  }

  @Override
  public Segment get(int index) {
    return segments.get(index);
  }

  @Override
  public int size() {
    return segments.size();
  }

  RemoteExtent remoteExtent() {
    return remoteExtent;
  }

  /** Estimates the heap for all segments but the active one. */
  long closedHeapBytes() {
    return closedHeapBytes;
  }

  /** Returns the total size of the segments from an index on, which may equal {@link #size}. */
  long sizeBytesFrom(int index) {
    return index == size()
        ? 0
        : precedingBytes[size() - 1] - precedingBytes[index] + getLast().summary().sizeBytes();
  }

  /**
   * Returns the index of the last segment that begins at or before an offset, or 0 if none does.
   */
  int floorIndex(long offset) {
    int low = 0;
    int high = size() - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (get(middle).baseOffset() <= offset) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  /** Returns the segment at {@link #floorIndex}. */
  Segment floor(long offset) {
    return get(floorIndex(offset));
  }

  /** Returns the index of the segment with the given base offset, or -1 if there is none. */
  int indexOfBaseOffset(long baseOffset) {
    int index = floorIndex(baseOffset);
    return get(index).baseOffset() == baseOffset ? index : -1;
  }
}
