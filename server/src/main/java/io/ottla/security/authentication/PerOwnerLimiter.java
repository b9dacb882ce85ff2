package io.ottla.security.authentication;

import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits how many resources, such as connections, each owner holds at a time. Works like one
 * non-blocking semaphore per owner. Thread-safe.
 *
 * @param <K> the owner type, compared by {@code equals}
 */
public final class PerOwnerLimiter<K> {
  private final ConcurrentHashMap<K, Integer> counts = new ConcurrentHashMap<>();

  /**
   * Acquires a permit unless the owner has reached its limit.
   *
   * @param limit the maximum number of permits that the owner may hold
   * @return true if the permit was acquired, in which case it must be returned with {@link
   *     #release}
   */
  public boolean tryAcquire(K owner, long limit) {
    if (counts.merge(owner, 1, Integer::sum) > limit) {
      release(owner);
      return false;
    }
    return true;
  }

  /** Releases one of the owner's permits. */
  public void release(K owner) {
    counts.computeIfPresent(owner, (_, count) -> count == 1 ? null : count - 1);
  }
}
