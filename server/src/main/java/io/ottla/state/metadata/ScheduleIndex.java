package io.ottla.state.metadata;

import com.github.benmanes.caffeine.cache.Interner;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * The schedules of a cluster. Immutable.
 *
 * @param bytesByOwner the total {@link Schedule#heapBytes} of each owner that has a schedule
 */
record ScheduleIndex(TreePMap<String, Schedule> byName, TreePMap<String, Long> bytesByOwner) {
  static final ScheduleIndex EMPTY = new ScheduleIndex(TreePMap.empty(), TreePMap.empty());

  /** Lets the replicas in this process share their schedules, which the memory budget relies on. */
  private static final Interner<Schedule> SCHEDULES = Interner.newWeakInterner();

  /** Returns a copy in which the named schedule is set, or removed if {@code schedule} is empty. */
  ScheduleIndex with(String name, Optional<Schedule> schedule) {
    Schedule old = byName.get(name);
    TreePMap<String, Long> usage = old == null ? bytesByOwner : add(bytesByOwner, old, -1);
    return schedule.isEmpty()
        ? new ScheduleIndex(byName.minus(name), usage)
        : new ScheduleIndex(
            byName.plus(name, SCHEDULES.intern(schedule.get())), add(usage, schedule.get(), 1));
  }

  private static TreePMap<String, Long> add(
      TreePMap<String, Long> usage, Schedule schedule, int sign) {
    String owner = schedule.owner().id();
    long bytes = usage.getOrDefault(owner, 0L) + sign * schedule.heapBytes();
    return bytes == 0 ? usage.minus(owner) : usage.plus(owner, bytes);
  }
}
