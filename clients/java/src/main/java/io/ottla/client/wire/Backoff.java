package io.ottla.client.wire;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * The time to wait before another attempt. It begins with the shortest time and doubles with each
 * failure, up to the longest. A random part of up to a fifth is subtracted, so that many clients do
 * not come at once. Immutable.
 *
 * @param shortest the time before the second attempt
 * @param longest the longest time before any attempt
 */
public record Backoff(Duration shortest, Duration longest) {
  public static final Backoff DEFAULT = new Backoff(Duration.ofMillis(100), Duration.ofSeconds(1));

  /** Returns the time to wait after a number of failures, at least one. */
  public long nanos(int failures) {
    double doubled = (double) shortest.toNanos() * Math.pow(2, Math.min(failures - 1, 40));
    double nanos = Math.min(doubled, (double) longest.toNanos());
    return (long) (nanos * (1 - ThreadLocalRandom.current().nextDouble() / 5));
  }

  /** Returns the time to wait, or a longer one if the server's answer asks for it. */
  public long nanos(int failures, @Nullable Response answer) {
    return Math.max(nanos(failures), answer == null ? 0 : retryAfterNanos(answer));
  }

  private static long retryAfterNanos(Response answer) {
    try {
      return answer
          .headers()
          .firstValue("Retry-After")
          .map(seconds -> (long) (Double.parseDouble(seconds.strip()) * 1e9))
          .orElse(0L);
    } catch (NumberFormatException aDate) {
      return 0;
    }
  }
}
