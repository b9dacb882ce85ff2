package io.ottla.security.authentication;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the wrong credentials that come from each address, so that guessing becomes slow. An
 * address is forgotten after a minute without a failure. Thread-safe.
 *
 * <p>Right credentials are never slowed down, as many callers may share an address.
 */
public final class FailedAttempts {
  private static final int FREE = 10;
  private static final Duration FIRST_PAUSE = Duration.ofMillis(100);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);
  private static final int MAX_DOUBLINGS = 6;
  private static final int MAX_ADDRESSES = 10_000;

  private final Cache<ClientSubnet, AtomicInteger> failures;

  public FailedAttempts() {
    this(Ticker.systemTicker());
  }

  FailedAttempts(Ticker ticker) {
    this.failures =
        Caffeine.newBuilder()
            .maximumSize(MAX_ADDRESSES)
            .expireAfterAccess(Duration.ofMinutes(1))
            .ticker(ticker)
            .build();
  }

  /** Notes a failure, and returns the time that its answer should wait. */
  public Duration pauseAfterFailure(InetAddress from) {
    int count = failures.get(ClientSubnet.of(from), _ -> new AtomicInteger()).incrementAndGet();
    if (count <= FREE) {
      return Duration.ZERO;
    }
    Duration pause = FIRST_PAUSE.multipliedBy(1L << Math.min(count - FREE - 1, MAX_DOUBLINGS));
    return pause.compareTo(LONGEST_PAUSE) < 0 ? pause : LONGEST_PAUSE;
  }
}
