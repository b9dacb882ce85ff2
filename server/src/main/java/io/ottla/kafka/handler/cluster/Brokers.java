package io.ottla.kafka.handler.cluster;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.ServingCluster;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/**
 * The brokers of a cluster at one moment, as a client may know them. Immutable.
 *
 * @param reachable the brokers to which clients can connect; each has a port
 */
record Brokers(ServingCluster cluster, List<BrokerEndpoint> reachable) {
  /** The number that stands for no broker. */
  static final int NONE = -1;

  static Brokers of(ServingCluster cluster) {
    return new Brokers(
        cluster, cluster.endpoints().stream().filter(BrokerEndpoint::isReachable).toList());
  }

  /** Returns the id of a cluster or topic in the form that Kafka's tools show. */
  static String textOf(UUID id) {
    return idOf(id).toString();
  }

  static Uuid idOf(UUID id) {
    return new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits());
  }

  /** Returns the broker of this number; empty if clients cannot connect to it. */
  Optional<BrokerEndpoint> find(int id) {
    return reachable.stream().filter(each -> each.id() == id).findAny();
  }

  boolean has(int id) {
    return find(id).isPresent();
  }

  /**
   * Returns the broker to which clients send changes: the one that leads the metadata, or else the
   * first. Any broker takes changes, as long as its node leads.
   */
  int controller() {
    return cluster
        .kafkaEndpoints()
        .flatMap(all -> find(all.controller().orElse(NONE)))
        .or(() -> reachable.stream().findFirst())
        .map(BrokerEndpoint::id)
        .orElse(NONE);
  }

  /** Returns the leader of a group; empty if there is none, or if clients cannot connect to it. */
  Optional<BrokerEndpoint> leaderOf(int group) {
    OptionalInt leader =
        cluster.kafkaEndpoints().map(all -> all.knownLeader(group)).orElse(OptionalInt.empty());
    return leader.isPresent() ? find(leader.getAsInt()) : Optional.empty();
  }
}
