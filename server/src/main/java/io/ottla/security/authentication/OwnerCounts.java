package io.ottla.security.authentication;

import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts what each of several owners has at the moment, such as connections, and keeps each within
 * a limit. Thread-safe.
 *
 * @param <K> the owners, compared by {@code equals}
 */
public final class OwnerCounts<K> {
  private final ConcurrentHashMap<K, Integer> taken = new ConcurrentHashMap<>();

  /**
   * Counts one more.
   *
   * @param most the number that the owner may have
   * @return whether the owner may have it. If so, {@link #giveBack} has to be called at its end
   */
  public boolean take(K owner, long most) {
    if (taken.merge(owner, 1, Integer::sum) > most) {
      giveBack(owner);
      return false;
    }
    return true;
  }

  /** Counts one less. */
  public void giveBack(K owner) {
    taken.computeIfPresent(owner, (_, count) -> count == 1 ? null : count - 1);
  }
}
