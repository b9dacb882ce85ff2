package io.ottla.system;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records the outcome of each write, for comparison with the events read at the end of a test. Each
 * write must have a unique value. Thread-safe.
 */
public final class History {
  /** The position of an event in its topic. */
  public record Position(int partition, long offset) {}

  private final Map<String, Position> acked = new ConcurrentHashMap<>();
  private final Set<String> rejected = ConcurrentHashMap.newKeySet();
  private final Set<String> unknown = ConcurrentHashMap.newKeySet();

  public void recordAcked(String value, int partition, long offset) {
    acked.put(value, new Position(partition, offset));
  }

  /** Records a write that was definitely not appended. */
  public void recordRejected(String value) {
    rejected.add(value);
  }

  /** Records a write that may or may not have been appended. */
  public void recordUnknown(String value) {
    unknown.add(value);
  }

  /** Returns a snapshot of the acknowledged values and their positions. */
  public Map<String, Position> acked() {
    return Map.copyOf(acked);
  }

  /**
   * Checks a value that was read at the given position against the outcome of its write.
   *
   * @return a description of the violation, or empty if the read is valid
   */
  public Optional<String> checkRead(String value, Position position) {
    Position ackedAt = acked.get(value);
    if (ackedAt != null) {
      return ackedAt.equals(position)
          ? Optional.empty()
          : Optional.of(
              "inconsistent offset: " + value + " acked at " + ackedAt + ", read at " + position);
    }
    if (rejected.contains(value)) {
      return Optional.of("aborted read: " + value + " at " + position);
    }
    return unknown.contains(value)
        ? Optional.empty()
        : Optional.of("phantom: " + value + " at " + position);
  }

  public int ackedCount() {
    return acked.size();
  }

  public int unknownCount() {
    return unknown.size();
  }

  /**
   * Checks a topic's contents for gaps, duplicates, lost writes, and values that were rejected or
   * never written.
   *
   * @param readByPartition all values in the topic, by partition and offset
   * @return a description of each violation; empty if there are none
   */
  public List<String> findViolations(Map<Integer, SortedMap<Long, String>> readByPartition) {
    List<String> violations = new ArrayList<>();
    Map<String, Position> readPositions = new HashMap<>();
    readByPartition.forEach((partition, values) -> {
      long expectedOffset = values.isEmpty() ? 0 : values.firstKey();
      for (var entry : values.entrySet()) {
        if (entry.getKey() != expectedOffset) {
          violations.add(
              "gap: partition "
                  + partition
                  + ", "
                  + entry.getKey()
                  + " read instead of offset "
                  + expectedOffset);
        }
        expectedOffset = entry.getKey() + 1;
        Position position = new Position(partition, entry.getKey());
        Position previous = readPositions.put(entry.getValue(), position);
        if (previous != null) {
          violations.add(
              "duplicate: " + entry.getValue() + " at " + previous + " and at " + position);
        }
      }
    });
    acked.forEach((value, position) -> {
      if (!position.equals(readPositions.get(value))) {
        violations.add(
            "lost write: "
                + value
                + " acked at "
                + position
                + ", read at "
                + readPositions.get(value));
      }
    });
    readPositions.forEach((value, position) -> {
      if (!acked.containsKey(value)) {
        checkRead(value, position).ifPresent(violations::add);
      }
    });
    return violations;
  }
}
