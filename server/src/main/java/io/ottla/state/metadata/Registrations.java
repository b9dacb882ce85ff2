package io.ottla.state.metadata;

import java.util.Collection;
import org.pcollections.TreePMap;

/**
 * The producers or the consumers of a {@link ClusterView}. They are also counted by owner, so that
 * the cost of checking a limit does not grow with their number. Immutable.
 *
 * @param countByOwner the number of registrations by owner id; no count is 0
 */
record Registrations<T extends Registration>(
    TreePMap<Long, T> byId, TreePMap<String, Long> countByOwner) {
  static <T extends Registration> Registrations<T> empty() {
    return new Registrations<>(TreePMap.empty(), TreePMap.empty());
  }

  /** Returns a copy with the registration, which replaces any other with its id. */
  Registrations<T> plus(T added) {
    Registrations<T> others = minus(added.id());
    return new Registrations<>(others.byId.plus(added.id(), added), others.count(added, 1));
  }

  Registrations<T> minus(long id) {
    T removed = byId.get(id);
    return removed == null ? this : new Registrations<>(byId.minus(id), count(removed, -1));
  }

  Registrations<T> minusAll(Collection<Long> ids) {
    Registrations<T> remaining = this;
    for (long id : ids) {
      remaining = remaining.minus(id);
    }
    return remaining;
  }

  private TreePMap<String, Long> count(T registration, int change) {
    String owner = registration.owner().id();
    long count = countByOwner.getOrDefault(owner, 0L) + change;
    return count == 0 ? countByOwner.minus(owner) : countByOwner.plus(owner, count);
  }
}
