package io.ottla.security.authentication;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Duration;

/**
 * The {@link QuotaTracker} of each principal that has rate limits. Thread-safe.
 *
 * <p>A tracker exists while a connection refers to it, or while it is among the {@link #MAX_IDLE}
 * that are retained between requests. So any number of subjects need bounded memory, and one whose
 * tracker was evicted only starts again with one second's allowance.
 */
final class QuotaTrackers {
  /** A tracker needs about 1 KiB. */
  static final int MAX_IDLE = 10_000;

  /** The limits are part of the key, so changing them creates a new tracker. */
  record Key(String principal, RateLimits limits) {}

  private final Cache<Key, QuotaTracker> referenced =
      Caffeine.newBuilder().weakValues().executor(Runnable::run).build();

  final Cache<Key, QuotaTracker> retained =
      Caffeine.newBuilder()
          .maximumSize(MAX_IDLE)
          .expireAfterAccess(Duration.ofMinutes(10))
          .executor(Runnable::run)
          .build();

  /** Returns the tracker that all connections of the principal share. */
  QuotaTracker of(Principal principal) {
    if (principal.limits().equals(RateLimits.NONE)) {
      return QuotaTracker.UNLIMITED;
    }
    return retained.get(
        new Key(principal.concurrencyKey(), principal.limits()),
        key -> referenced.get(key, _ -> new QuotaTracker(key.limits())));
  }
}
