package io.ottla.service.admin;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.directory.identity.QuarantinedDirectory;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.membership.NodeAddress;
import io.ottla.cluster.runtime.Broker;
import io.ottla.cluster.runtime.BrokerFailure;
import io.ottla.cluster.runtime.BrokerState;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Describes clusters as their users see them. Thread-safe. */
public final class ClusterDescriptions {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterDescriptions.class);

  private ClusterDescriptions() {}

  /** Describes a cluster without its topics. */
  public static ClusterDescription of(Cluster cluster) {
    return describe(cluster, Optional.empty(), Optional.empty());
  }

  /** Describes a cluster without its topics, but with the directories that were set aside. */
  static ClusterDescription outline(Cluster cluster) {
    return describe(cluster, Optional.of(setAside(cluster)), Optional.empty());
  }

  /** Describes the same with the topics and partitions that the permit covers. */
  static ClusterDescription whole(Cluster cluster, AuthorizationContext permit) {
    return describe(
        cluster,
        Optional.of(setAside(cluster)),
        Optional.of(TopicDescriptions.all(cluster, permit)));
  }

  private static List<QuarantinedDirectory> setAside(Cluster cluster) {
    try {
      return cluster.brokerDirectories().listQuarantined();
    } catch (IOException e) {
      LOG.warn("directories set aside cannot be listed: cluster={}", cluster.name(), e);
      return List.of();
    }
  }

  private static ClusterDescription describe(
      Cluster cluster,
      Optional<List<QuarantinedDirectory>> setAside,
      Optional<List<TopicDescription>> topics) {
    ClusterIdentity identity = cluster.identity();
    int brokers = identity.brokers().size();
    return new ClusterDescription(
        identity.clusterId(),
        identity.name(),
        ClusterLayout.replicationFactor(brokers),
        ClusterLayout.toleratedFailures(brokers),
        cluster.locator().durability(),
        identity.logDirectory(),
        identity.defaultPartitions(),
        identity.retentionHours(),
        cluster.brokers().stream().map(broker -> broker(cluster, broker)).toList(),
        cluster.locator().kafkaAddress(),
        identity.createdAtMs(),
        setAside,
        topics);
  }

  static BrokerDescription broker(Cluster cluster, Broker broker) {
    return broker(cluster, broker, cluster.locator().stateOf(broker));
  }

  static BrokerDescription broker(Cluster cluster, Broker broker, BrokerState state) {
    NodeAddress address = cluster.locator().addressOf(broker);
    return new BrokerDescription(
        broker.id(),
        address.host(),
        address.port(),
        cluster.locator().endpointOf(broker).port(),
        state,
        ClusterLayout.directory(cluster.identity(), broker.id()),
        broker.failure().map(BrokerFailure::wireReason),
        Optional.of(cluster.space().reading(broker.id()))
            .filter(space -> space.isKnown() && cluster.locator().isLocal(broker)));
  }
}
