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

/** Builds {@link ClusterDescription} instances. Stateless. */
public final class ClusterDescriptions {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterDescriptions.class);

  private ClusterDescriptions() {}

  /** Describes a cluster without its topics and quarantined directories. */
  public static ClusterDescription of(Cluster cluster) {
    return describe(cluster, Optional.empty(), Optional.empty());
  }

  /** Describes a cluster with its quarantined directories, but without its topics. */
  static ClusterDescription summary(Cluster cluster) {
    return describe(cluster, Optional.of(listQuarantined(cluster)), Optional.empty());
  }

  /**
   * Describes a cluster with its quarantined directories and the topics that the principal may
   * describe.
   */
  static ClusterDescription withTopics(Cluster cluster, AuthorizationContext authorization) {
    return describe(
        cluster,
        Optional.of(listQuarantined(cluster)),
        Optional.of(TopicDescriptions.describeAll(cluster, authorization)));
  }

  private static List<QuarantinedDirectory> listQuarantined(Cluster cluster) {
    try {
      return cluster.brokerDirectories().listQuarantined();
    } catch (IOException e) {
      LOG.warn("failed to list quarantined directories: cluster={}", cluster.name(), e);
      return List.of();
    }
  }

  private static ClusterDescription describe(
      Cluster cluster,
      Optional<List<QuarantinedDirectory>> quarantined,
      Optional<List<TopicDescription>> topics) {
    ClusterIdentity identity = cluster.identity();
    int brokerCount = identity.brokers().size();
    return new ClusterDescription(
        identity.clusterId(),
        identity.name(),
        ClusterLayout.replicationFactor(brokerCount),
        ClusterLayout.toleratedFailures(brokerCount),
        cluster.locator().durability(),
        identity.logDirectory(),
        identity.defaultPartitions(),
        identity.retentionHours(),
        cluster.brokers().stream().map(broker -> describeBroker(cluster, broker)).toList(),
        cluster.locator().kafkaAddressOrBindError(),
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
