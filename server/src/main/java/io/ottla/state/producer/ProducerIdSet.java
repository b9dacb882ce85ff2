package io.ottla.state.producer;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.RecordCodecs;
import io.ottla.platform.memory.HeapLimit;
import java.nio.ByteBuffer;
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
  private static final BinaryCodec<Map<Long, Long>> RANGES =
      RecordCodecs.mapOf(Long.class, Long.class);

  /** Stores the first and the last id of each range. */
  public static final BinaryCodec<ProducerIdSet> CODEC =
      BinaryCodec.of(
          ProducerIdSet.class,
          (ids, out) -> RANGES.write(ids.ranges, out),
          ProducerIdSet::readFrom);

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

  private static ProducerIdSet readFrom(ByteBuffer in) throws CorruptEntryException {
    var ids = new ProducerIdSet(new TreeMap<>(RANGES.read(in)));
    long previousLast = Long.MIN_VALUE;
    for (Map.Entry<Long, Long> range : ids.ranges.entrySet()) {
      if (range.getValue() < range.getKey() || range.getKey() <= previousLast) {
        throw new CorruptEntryException("expired producer ranges are out of order: " + range);
      }
      previousLast = range.getValue();
    }
    return ids;
  }

  /** Estimates the heap for this set. */
  public long heapBytes() {
    return (long) ranges.size() * HeapLimit.MAP_ENTRY_BYTES;
  }
}
