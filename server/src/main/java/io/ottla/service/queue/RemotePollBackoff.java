package io.ottla.service.queue;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Limits how often a node's idle workers ask other nodes for due events. Thread-safe.
 *
 * <p>If a leader's node has idle workers too, they learn of an event first, and take it. Queries
 * and takes from other nodes are then wasted. So once such a take has come back empty, this node
 * polls the queue's remote partitions at most once per {@link #INTERVAL_NANOS}, until a take
 * succeeds.
 *
 * <p>Times are on the {@link System#nanoTime} scale.
 */
final class RemotePollBackoff {
  static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int MAX_QUEUES = 10_000;

  /** The time of the last poll of each queue that is backing off. */
  private final Cache<UUID, Long> lastPollNanos =
      Caffeine.newBuilder()
          .maximumSize(MAX_QUEUES)
          .expireAfterAccess(Duration.ofHours(1))
          .executor(Runnable::run)
          .build();

  /** Returns the nanoseconds until the next poll is allowed; 0 if it is now. */
  long remainingNanos(UUID queueId, long nowNanos) {
    Long last = lastPollNanos.getIfPresent(queueId);
    return last == null ? 0 : Math.max(0, INTERVAL_NANOS - (nowNanos - last));
  }

  void onPoll(UUID queueId, long nowNanos) {
    lastPollNanos.asMap().replace(queueId, nowNanos);
  }

  /** Records the outcome of a take that followed a poll. */
  void onTake(UUID queueId, boolean hasLeasedEvents, long nowNanos) {
    if (hasLeasedEvents) {
      lastPollNanos.invalidate(queueId);
    } else {
      lastPollNanos.put(queueId, nowNanos);
    }
  }
}
