package io.ottla.service.admin;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.NodeAddress;
import io.ottla.cluster.runtime.QuarantineListing;
import io.ottla.cluster.runtime.QuarantineListing.ListedDirectory;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerFailure;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.Precedence;
import java.util.List;
import java.util.Optional;

/** Builds {@link ClusterDescription} instances. Stateless. */
public final class ClusterDescriptions {
  private ClusterDescriptions() {}

  /** Describes a cluster without its topics and quarantined directories. */
  public static ClusterDescription of(Cluster cluster) {
    return describe(cluster, Optional.empty(), Optional.empty());
  }

  /** Describes a cluster with its quarantined directories, but without its topics. */
  static ClusterDescription summary(Cluster cluster, QuarantineListing quarantined) {
    return describe(cluster, Optional.of(quarantined.directories()), Optional.empty());
  }

  /**
   * Describes a cluster with its quarantined directories and the topics that the principal may
   * describe.
   */
  static ClusterDescription withTopics(
      Cluster cluster, QuarantineListing quarantined, AuthorizationContext authorization) {
    return describe(
        cluster,
        Optional.of(quarantined.directories()),
        Optional.of(TopicDescriptions.describeAll(cluster, authorization)));
  }

  private static ClusterDescription describe(
      Cluster cluster,
      Optional<List<ListedDirectory>> quarantined,
      Optional<List<TopicDescription>> topics) {
    ClusterIdentity identity = cluster.identity();
    int brokerCount = identity.brokers().size();
    return new ClusterDescription(
        identity.backupId(),
        identity.name(),
        ClusterLayout.replicationFactor(brokerCount),
        ClusterLayout.toleratedFailures(brokerCount),
        cluster.locator().durability(),
        identity.logDirectory(),
        identity.defaultPartitions(),
        identity.retentionHours(),
        cluster.backup().offloadsByDefault(),
        cluster.brokers().stream().map(broker -> describeBroker(cluster, broker)).toList(),
        cluster.locator().kafkaAddress(),
        cluster.locator().ports().bindError(),
        identity.precedence().equals(Precedence.FIRST),
        identity.createdAtMs(),
        quarantined,
        topics);
  }

  static BrokerDescription describeBroker(Cluster cluster, Broker broker) {
    return describeBroker(cluster, broker, cluster.locator().stateOf(broker));
  }

  static BrokerDescription describeBroker(Cluster cluster, Broker broker, BrokerState state) {
    NodeAddress address = cluster.locator().addressOf(broker);
    return new BrokerDescription(
        broker.id(),
        address.host(),
        address.port(),
        cluster.locator().endpointOf(broker).port(),
        state,
        ClusterLayout.directory(cluster.identity(), broker.id()),
        broker.failure().map(BrokerFailure::wireReason),
        Optional.of(cluster.spaceMonitor().reading(broker.id()))
            .filter(space -> space.isKnown() && cluster.locator().isLocal(broker)));
  }
}
