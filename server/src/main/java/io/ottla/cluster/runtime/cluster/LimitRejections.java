package io.ottla.cluster.runtime.cluster;

import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and logs the requests that this node has rejected at one cluster's limits. Thread-safe.
 */
final class LimitRejections {
  private static final Logger LOG = LoggerFactory.getLogger(LimitRejections.class);
  private static final Duration LOG_INTERVAL = Duration.ofMinutes(1);

  private final String cluster;

  // Guarded by this.
  private final Map<StateKind, Long> counts = new EnumMap<>(StateKind.class);
  private final Map<StateKind, Long> lastLoggedNanos = new EnumMap<>(StateKind.class);

  LimitRejections(String cluster) {
    this.cluster = cluster;
    for (StateKind kind : StateKind.values()) {
      counts.put(kind, 0L);
    }
  }

  /** Counts a rejection. Logs at most one per kind and minute. */
  void add(LimitExceeded exceeded) {
    StateKind kind = exceeded.kind();
    long nowNanos = System.nanoTime();
    synchronized (this) {
      counts.merge(kind, 1L, Long::sum);
      Long loggedNanos = lastLoggedNanos.get(kind);
      if (loggedNanos != null && nowNanos - loggedNanos < LOG_INTERVAL.toNanos()) {
        return;
      }
      lastLoggedNanos.put(kind, nowNanos);
    }
    LOG.warn(
        "state limit reached: cluster={} kind={} holder={} held={} used={} limit={} remedy=\"{}\"",
        cluster,
        kind.publicName(),
        exceeded.holder(),
        exceeded.held(),
        exceeded.used(),
        exceeded.limit(),
        kind.remedy());
  }

  synchronized Map<StateKind, Long> counts() {
    return new EnumMap<>(counts);
  }
}
