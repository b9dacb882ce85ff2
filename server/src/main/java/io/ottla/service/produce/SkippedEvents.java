package io.ottla.service.produce;

import io.ottla.cluster.api.TopicResolver.TopicRef;
import io.ottla.platform.metrics.TopicTraffic;
import io.ottla.platform.result.ServiceError;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and logs the invalid events that uploads have skipped on this node, because log shippers
 * do not read the response. Thread-safe.
 */
public final class SkippedEvents {
  private static final Logger LOG = LoggerFactory.getLogger(SkippedEvents.class);
  private static final long LOG_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();

  private final TopicTraffic counts = new TopicTraffic();
  private final AtomicLong nextLogNanos = new AtomicLong(System.nanoTime());

  /** Counts an event. Logs at most one a minute. */
  void add(TopicRef ref, ServiceError error) {
    counts.add(ref.topic().id(), 1, 0);
    long nowNanos = System.nanoTime();
    long dueNanos = nextLogNanos.get();
    if (nowNanos - dueNanos >= 0
        && nextLogNanos.compareAndSet(dueNanos, nowNanos + LOG_INTERVAL_NANOS)) {
      LOG.warn(
          "upload skipped an invalid event: cluster={} topic={} code={}",
          ref.cluster().name(),
          ref.topic().name(),
          error.code().name().toLowerCase(Locale.ROOT));
    }
  }

  /** Returns the number of events by topic. Their bytes are not counted. */
  public TopicTraffic counts() {
    return counts;
  }
}
