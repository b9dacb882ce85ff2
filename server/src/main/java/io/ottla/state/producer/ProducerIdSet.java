package io.ottla.state.producer;

import io.ottla.platform.memory.HeapLimit;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A compact set of producer ids, used for the producers that a data group has expired. Modified
 * only by the group's apply thread.
 *
 * <p>Ids are never reused and tend to expire in order, so they are stored as ranges. Producers that
 * never wrote to the group leave gaps between the ranges.
 */
public final class ProducerIdSet {
  /**
   * Maps the first id of each range to its last id, inclusive. Ranges are disjoint and
   * non-adjacent.
   */
  private final TreeMap<Long, Long> ranges;

  public ProducerIdSet() {
    this(new TreeMap<>());
  }

  private ProducerIdSet(SortedMap<Long, Long> ranges) {
    this.ranges = new TreeMap<>(ranges);
  }

  public boolean contains(long id) {
    Map.Entry<Long, Long> range = ranges.floorEntry(id);
    return range != null && id <= range.getValue();
  }

  public void add(long id) {
    HeapLimit.charge(HeapLimit.MAP_ENTRY_BYTES);
    if (contains(id)) {
      return;
    }
    Map.Entry<Long, Long> previousRange = ranges.floorEntry(id);
    long first =
        previousRange != null && previousRange.getValue() == id - 1 ? previousRange.getKey() : id;
    Long nextRangeLast = ranges.remove(id + 1);
    ranges.put(first, nextRangeLast == null ? id : nextRangeLast);
  }

  /**
   * Merges the lowest ranges until at most {@code maxRanges} remain. This adds the ids between them
   * to the set.
   */
  void mergeLowestRanges(int maxRanges) {
    while (ranges.size() > maxRanges) {
      long first = ranges.firstKey();
      ranges.pollFirstEntry();
      ranges.put(first, ranges.pollFirstEntry().getValue());
    }
  }

  /** Removes the lowest ranges until at most {@code maxRanges} remain. */
  void removeLowestRanges(int maxRanges) {
    while (ranges.size() > maxRanges) {
      ranges.pollFirstEntry();
    }
  }

  public ProducerIdSet copy() {
    return new ProducerIdSet(ranges);
  }

  public void writeTo(DataOutputStream out) throws IOException {
    out.writeInt(ranges.size());
    for (Map.Entry<Long, Long> range : ranges.entrySet()) {
      out.writeLong(range.getKey());
      out.writeLong(range.getValue());
    }
  }

  public static ProducerIdSet readFrom(DataInputStream in) throws IOException {
    ProducerIdSet ids = new ProducerIdSet();
    int count = HeapLimit.readCount(in, HeapLimit.MAP_ENTRY_BYTES);
    long previousLast = Long.MIN_VALUE;
    for (int i = 0; i < count; i++) {
      long first = in.readLong();
      long last = in.readLong();
      if (last < first || first <= previousLast) {
        throw new CorruptEntryException("expired producer ranges are out of order: first=" + first);
      }
      ids.ranges.put(first, last);
      previousLast = last;
    }
    return ids;
  }

  /** Estimates the heap for this set. */
  public long heapBytes() {
    return (long) ranges.size() * HeapLimit.MAP_ENTRY_BYTES;
  }
}
