package io.ottla.demo;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Records which earthquake was acknowledged at each offset. Also tracks those that are in doubt:
 * their publish had an unknown outcome and was retried, so they may be stored repeatedly.
 * Thread-safe.
 */
final class Ledger {
  private final Map<Integer, TreeMap<Long, Earthquake>> acked = new TreeMap<>();
  private final Set<Integer> inDoubt = new HashSet<>();
  private int ackCount;
  private int inDoubtCount;

  /** Records an acknowledgement. Returns false if the offset had already been acknowledged. */
  synchronized boolean recordAck(Earthquake earthquake, int partition, long offset) {
    ackCount++;
    return acked.computeIfAbsent(partition, p -> new TreeMap<>()).put(offset, earthquake) == null;
  }

  synchronized void markInDoubt(Earthquake earthquake) {
    inDoubt.add(earthquake.index());
    inDoubtCount++;
  }

  synchronized int ackCount() {
    return ackCount;
  }

  /** Returns the maximum number of duplicates: an earthquake counts once per unknown outcome. */
  synchronized int inDoubtCount() {
    return inDoubtCount;
  }

  /** Returns whether every acknowledged offset is below the next offset of its partition. */
  synchronized boolean isCoveredBy(Map<Integer, Long> nextOffsets) {
    return acked.entrySet().stream()
        .allMatch(
            entry -> nextOffsets.getOrDefault(entry.getKey(), 0L) > entry.getValue().lastKey());
  }

  /** Returns a snapshot of the acknowledged earthquakes, by partition and offset. */
  synchronized Map<Integer, Map<Long, Earthquake>> byPartition() {
    Map<Integer, Map<Long, Earthquake>> copy = new TreeMap<>();
    acked.forEach((partition, offsets) -> copy.put(partition, new TreeMap<>(offsets)));
    return copy;
  }

  /** Returns the partitions to which each key was written. */
  synchronized Map<String, Set<Integer>> partitionsByKey() {
    Map<String, Set<Integer>> partitions = new HashMap<>();
    acked.forEach((partition, offsets) ->
        offsets
            .values()
            .forEach(earthquake ->
                partitions
                    .computeIfAbsent(earthquake.key(), key -> new HashSet<>())
                    .add(partition)));
    return partitions;
  }

  synchronized boolean isInDoubt(Earthquake earthquake) {
    return inDoubt.contains(earthquake.index());
  }
}
