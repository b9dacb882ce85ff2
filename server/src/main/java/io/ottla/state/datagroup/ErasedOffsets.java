package io.ottla.state.datagroup;

import io.ottla.platform.codec.HeapBytes;
import io.ottla.platform.memory.HeapLimit;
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
 * @param groups sorted by first offset
 */
record ErasedOffsets(@HeapBytes(HeapLimit.MAP_ENTRY_BYTES) List<Group> groups) {
  static final ErasedOffsets NONE = new ErasedOffsets(List.of());

  private static final int MAX_GROUPS = 16;

  /** A number of erased offsets, of which none is below the first. */
  record Group(long firstOffset, long count) {}

  ErasedOffsets {
    if (groups.size() > MAX_GROUPS) {
      throw new IllegalArgumentException("too many groups: " + groups.size());
    }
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
}
