package io.ottla.security.authentication;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Ticker;
import java.net.InetAddress;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts failed authentication attempts per client address, to slow down brute-force attacks with
 * exponential backoff. A count expires after one minute without failures. Thread-safe.
 *
 * <p>Successful attempts are never delayed, because many clients may share an address.
 */
public final class FailedAttempts {
  private static final int FAILURES_WITHOUT_DELAY = 10;
  private static final Duration INITIAL_DELAY = Duration.ofMillis(100);
  private static final Duration MAX_DELAY = Duration.ofSeconds(5);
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

  /**
   * Records a failed attempt.
   *
   * @return how long to delay the error response: zero for the first ten failures, then doubling
   *     from 100 ms up to 5 s
   */
  public Duration recordFailure(InetAddress address) {
    int count = failures.get(ClientSubnet.of(address), _ -> new AtomicInteger()).incrementAndGet();
    if (count <= FAILURES_WITHOUT_DELAY) {
      return Duration.ZERO;
    }
    Duration delay =
        INITIAL_DELAY.multipliedBy(
            1L << Math.min(count - FAILURES_WITHOUT_DELAY - 1, MAX_DOUBLINGS));
    return delay.compareTo(MAX_DELAY) < 0 ? delay : MAX_DELAY;
  }
}
