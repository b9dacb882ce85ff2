package io.ottla.state.queue;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * How often and when a queue redelivers an event that failed: capped exponential backoff with
 * jitter. Immutable.
 *
 * @param maxDeliveries the number of failed deliveries after which an event is dead-lettered, from
 *     1 to {@link #MAX_DELIVERIES_LIMIT}
 * @param backoffMs the delay after the first failure, which doubles with each further failure; from
 *     0 (immediate redelivery) to {@link #BACKOFF_LIMIT_MS}
 * @param backoffMaxMs the upper bound on any delay, from 0 to {@link #BACKOFF_LIMIT_MS}
 */
public record RetryPolicy(
    @JsonProperty("max_deliveries") int maxDeliveries,
    @JsonProperty("backoff_ms") int backoffMs,
    @JsonProperty("backoff_max_ms") int backoffMaxMs) {
  public static final int MAX_DELIVERIES_LIMIT = 1000;
  public static final int BACKOFF_LIMIT_MS = 86_400_000;

  /** The default of an unordered queue, which retries an event for about a day. */
  public static final RetryPolicy DEFAULT = new RetryPolicy(40, 1000, 3_600_000);

  /**
   * The default of an ordered queue, which retries an event for about four minutes, because the
   * event blocks its partition meanwhile.
   */
  public static final RetryPolicy ORDERED = new RetryPolicy(10, 1000, 60_000);

  /** The default of a Kafka share group (KIP-932): five deliveries without any delay. */
  public static final RetryPolicy SHARE_GROUP = new RetryPolicy(5, 0, 3_600_000);

  private static final int MAX_JITTER_PERCENT = 20;

  /** Returns the default policy of a queue or webhook that is created over HTTP. */
  public static RetryPolicy defaults(boolean ordered) {
    return ordered ? ORDERED : DEFAULT;
  }

  /**
   * Returns the delay before the next delivery: {@code min(backoffMs * 2^(deliveries - 1),
   * backoffMaxMs)}, reduced by a jitter of up to 20%. A pure function, so replicas may call it
   * while they apply an entry.
   *
   * @param deliveries the number of failed deliveries so far, at least 1
   * @param seed any value; it selects the jitter
   */
  public long delayMs(int deliveries, long seed) {
    int doublings = Math.clamp(deliveries - 1L, 0, Integer.SIZE - 1);
    long delayMs = Math.min((long) backoffMs << doublings, backoffMaxMs);
    long maxJitterMs = delayMs * MAX_JITTER_PERCENT / 100;
    return delayMs - Math.floorMod(mix(mix(seed) + deliveries), maxJitterMs + 1);
  }

  /**
   * The finalizer of SplitMix64 (Steele, Lea and Flood, 2014). The JDK's {@code SplittableRandom}
   * does not guarantee the same values in every release.
   */
  private static long mix(long value) {
    long mixed = (value ^ (value >>> 30)) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
    return mixed ^ (mixed >>> 31);
  }
}
