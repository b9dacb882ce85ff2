package io.ottla.state.producer;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The producers that a data group has forgotten completely, and from which it appends nothing more.
 * Ids are never reused and mostly expire in order, so they are kept as ranges. The ids of producers
 * that this group never knew are missing, and separate ranges. Only the group's apply thread
 * changes the set.
 */
public final class ExpiredProducers {
  /**
   * The first id of each range, mapped to its last id, inclusive. Ranges neither overlap nor touch.
   */
  private final TreeMap<Long, Long> ranges;

  public ExpiredProducers() {
    this(new TreeMap<>());
  }

  private ExpiredProducers(SortedMap<Long, Long> ranges) {
    this.ranges = new TreeMap<>(ranges);
  }

  public boolean contains(long id) {
    Map.Entry<Long, Long> range = ranges.floorEntry(id);
    return range != null && id <= range.getValue();
  }

  public void add(long id) {
    if (contains(id)) {
      return;
    }
    Map.Entry<Long, Long> below = ranges.floorEntry(id);
    long first = below != null && below.getValue() == id - 1 ? below.getKey() : id;
    Long lastAbove = ranges.remove(id + 1);
    ranges.put(first, lastAbove == null ? id : lastAbove);
  }

  /** Returns whether no producer has expired. */
  public boolean isEmpty() {
    return ranges.isEmpty();
  }

  /** Joins the lowest ranges, with all ids between them, until there are at most {@code most}. */
  void joinLowest(int most) {
    while (ranges.size() > most) {
      long first = ranges.firstKey();
      ranges.pollFirstEntry();
      ranges.put(first, ranges.pollFirstEntry().getValue());
    }
  }

  public ExpiredProducers copy() {
    return new ExpiredProducers(ranges);
  }

  public void writeTo(DataOutputStream out) throws IOException {
    out.writeInt(ranges.size());
    for (Map.Entry<Long, Long> range : ranges.entrySet()) {
      out.writeLong(range.getKey());
      out.writeLong(range.getValue());
    }
  }

  public static ExpiredProducers readFrom(DataInputStream in) throws IOException {
    ExpiredProducers expired = new ExpiredProducers();
    int count = in.readInt();
    long lastOfAll = Long.MIN_VALUE;
    for (int i = 0; i < count; i++) {
      long first = in.readLong();
      long last = in.readLong();
      if (last < first || first <= lastOfAll) {
        throw new CorruptEntryException("expired producers are not in order: first=" + first);
      }
      expired.ranges.put(first, last);
      lastOfAll = last;
    }
    return expired;
  }
}
