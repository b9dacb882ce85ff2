package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.api.BrokerEndpoint;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Decides which nodes are listed as brokers to Kafka clients. Not thread-safe.
 *
 * <p>A node that is silent or has stopped stays listed for a while, at its last address. Its
 * clients thus find their new coordinators first: librdkafka hangs if one that it has cached is no
 * longer listed (its issue 5511). The node is then omitted, as Kafka omits a fenced broker, because
 * some admin calls wait for every listed one.
 */
final class ListedNodes {
  /** Kafka's default for {@code broker.session.timeout.ms}. */
  static final Duration GRACE = Duration.ofSeconds(9);

  private final Map<Integer, BrokerEndpoint> lastReachable = new HashMap<>();
  private final Map<Integer, Long> unreachableSinceNanos = new HashMap<>();

  /**
   * Records the current endpoints of all nodes, and returns those to list.
   *
   * @param reachesMajority if false, no node is omitted, because clients may still reach it
   */
  List<BrokerEndpoint> update(
      List<BrokerEndpoint> endpoints, boolean reachesMajority, long nowNanos) {
    for (BrokerEndpoint endpoint : endpoints) {
      if (endpoint.isReachable()) {
        lastReachable.put(endpoint.id(), endpoint);
        unreachableSinceNanos.remove(endpoint.id());
      } else {
        unreachableSinceNanos.putIfAbsent(endpoint.id(), nowNanos);
      }
    }
    return endpoints.stream()
        .map(BrokerEndpoint::id)
        .filter(node ->
            !reachesMajority
                || nowNanos - unreachableSinceNanos.getOrDefault(node, nowNanos) < GRACE.toNanos())
        .map(lastReachable::get)
        .filter(Objects::nonNull)
        .toList();
  }
}
