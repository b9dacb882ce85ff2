package io.ottla.state.datagroup;

import io.ottla.state.producer.CorruptEntryException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Counts the offsets of a partition whose events were erased by key, in constant space. A new queue
 * does not count them as jobs. Immutable.
 *
 * <p>Invariant: {@link #countFrom} never exceeds the true number. It is exact unless the offset is
 * among those of one group.
 *
 * <pre>{@code
 * byte count | count × (long firstOffset | long count)
 * }</pre>
 *
 * @param groups sorted by first offset
 */
record ErasedOffsets(List<Group> groups) {
  static final ErasedOffsets NONE = new ErasedOffsets(List.of());

  private static final int MAX_GROUPS = 16;

  /** A number of erased offsets, of which none is below the first. */
  record Group(long firstOffset, long count) {}

  ErasedOffsets {
    groups = List.copyOf(groups);
  }

  /** Returns a lower bound on the number of erased offsets from the given one on. */
  long countFrom(long offset) {
    return groups.stream()
        .filter(group -> group.firstOffset >= offset)
        .mapToLong(Group::count)
        .sum();
  }

  /** Adds a group. If there are then too many, joins the neighbours with the fewest offsets. */
  ErasedOffsets plus(long firstOffset, long count) {
    List<Group> all = new ArrayList<>(groups);
    all.add(new Group(firstOffset, count));
    all.sort(Comparator.comparingLong(Group::firstOffset));
    if (all.size() > MAX_GROUPS) {
      int smallest = 0;
      for (int i = 1; i < MAX_GROUPS; i++) {
        smallest = joined(all, i).count < joined(all, smallest).count ? i : smallest;
      }
      all.set(smallest, joined(all, smallest));
      all.remove(smallest + 1);
    }
    return new ErasedOffsets(all);
  }

  private static Group joined(List<Group> groups, int index) {
    Group first = groups.get(index);
    return new Group(first.firstOffset, first.count + groups.get(index + 1).count);
  }

  /** Drops the groups that no longer count, because they begin below the log start offset. */
  ErasedOffsets trimmedTo(long startOffset) {
    return new ErasedOffsets(
        groups.stream().filter(group -> group.firstOffset >= startOffset).toList());
  }

  int sizeBytes() {
    return 1 + groups.size() * 2 * Long.BYTES;
  }

  void write(ByteBuffer out) {
    out.put((byte) groups.size());
    groups.forEach(group -> out.putLong(group.firstOffset).putLong(group.count));
  }

  static ErasedOffsets read(ByteBuffer in) throws CorruptEntryException {
    int count = Byte.toUnsignedInt(in.get());
    if (count > MAX_GROUPS) {
      throw new CorruptEntryException("malformed erased offsets: groups=" + count);
    }
    List<Group> groups = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      groups.add(new Group(in.getLong(), in.getLong()));
    }
    return new ErasedOffsets(groups);
  }
}
