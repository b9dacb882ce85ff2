package io.ottla.torture.history;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Checks that the events that one reader is given go on without a hole and without a step back. One
 * owner, the reader.
 */
public final class Sequel {
  private final String reader;
  private final Findings findings;
  private final Map<Place, Long> next = new HashMap<>();

  public Sequel(String reader, Findings findings) {
    this.reader = reader;
    this.findings = findings;
  }

  /** Sets the offset at which the partition must go on. */
  public void from(Place place, long offset) {
    next.put(place, offset);
  }

  /** Forgets all partitions. The next event of any partition may have any offset. */
  public void forgetAll() {
    next.clear();
  }

  /** Forgets all partitions except the given ones. */
  public void keep(Set<Place> places) {
    next.keySet().retainAll(places);
  }

  /** Returns whether the next offset of the partition is known. */
  public boolean knows(Place place) {
    return next.containsKey(place);
  }

  /** Notes an event and checks that its offset was the next one. */
  public void came(Place place, long offset) {
    Long expected = next.put(place, offset + 1);
    if (expected != null && expected != offset) {
      findings.add(
          Anomaly.POLL_SKIP_OR_BACK,
          "%s got %s:%d, and %d was next".formatted(reader, place, offset, expected));
    }
  }

  /** Returns the next offset of the partition; −1 if it is unknown. */
  public long next(Place place) {
    return next.getOrDefault(place, -1L);
  }
}
