package io.ottla.demo;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The acknowledgements of the server: the earthquake at each offset. The ledger also notes
 * earthquakes whose request ended without a clear answer. They were sent again and may be stored
 * twice. Thread-safe.
 */
final class Ledger {
  private final Map<Integer, Map<Long, Earthquake>> acked = new TreeMap<>();
  private final Set<Integer> inDoubt = new HashSet<>();
  private int count;

  /**
   * Notes an acknowledgement. Returns false if the offset was already promised to another
   * earthquake.
   */
  synchronized boolean acked(Earthquake earthquake, int partition, long offset) {
    count++;
    return acked.computeIfAbsent(partition, p -> new TreeMap<>()).put(offset, earthquake) == null;
  }

  synchronized void inDoubt(Earthquake earthquake) {
    inDoubt.add(earthquake.number());
  }

  synchronized int count() {
    return count;
  }

  synchronized int inDoubtCount() {
    return inDoubt.size();
  }

  /** Returns the earthquakes by partition and offset. */
  synchronized Map<Integer, Map<Long, Earthquake>> byPartition() {
    Map<Integer, Map<Long, Earthquake>> copy = new TreeMap<>();
    acked.forEach((partition, offsets) -> copy.put(partition, new TreeMap<>(offsets)));
    return copy;
  }

  /** Returns the partitions in which each key was seen. */
  synchronized Map<String, Set<Integer>> partitionsByKey() {
    Map<String, Set<Integer>> partitions = new HashMap<>();
    acked.forEach(
        (partition, offsets) ->
            offsets
                .values()
                .forEach(
                    earthquake ->
                        partitions
                            .computeIfAbsent(earthquake.key(), key -> new HashSet<>())
                            .add(partition)));
    return partitions;
  }

  synchronized boolean isInDoubt(Earthquake earthquake) {
    return inDoubt.contains(earthquake.number());
  }
}
