package io.ottla.groups.classic;

import java.util.HashMap;
import java.util.Map;

/**
 * The ids of clients that have not joined with them yet. Clients do so at once, so a group waits
 * for them, but not long. Has one owner, the group.
 */
final class PendingIds {
  /** The time for which a new id keeps the next generation from beginning. */
  private static final long HOLDS_MS = 1_000;

  private static final int BYTES = 512;

  private final Map<String, PendingId> ids = new HashMap<>();

  private record PendingId(long atMs, long endsMs) {}

  void add(String id, long nowMs, long lifeMs) {
    ids.put(id, new PendingId(nowMs, nowMs + lifeMs));
  }

  boolean has(String id) {
    return ids.containsKey(id);
  }

  /** Removes an id; returns whether it was there. */
  boolean remove(String id) {
    return ids.remove(id) != null;
  }

  void expire(long nowMs) {
    ids.values().removeIf(given -> nowMs >= given.endsMs());
  }

  boolean isEmpty() {
    return ids.isEmpty();
  }

  int size() {
    return ids.size();
  }

  /** Returns the time until which the group waits for the clients of these ids. */
  long heldUntilMs() {
    return ids.values().stream().mapToLong(given -> given.atMs() + HOLDS_MS).max().orElse(0);
  }

  long heapBytes() {
    return (long) BYTES * ids.size();
  }
}
