package io.ottla.cluster.node.membership;

import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.NodeCapacity;
import io.ottla.cluster.serving.listener.ExtraListener;
import io.ottla.state.limit.StateLimits;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The status that a node reports to its peers about its capacity and brokers. Immutable.
 *
 * @param proposedLimits the state limits that the node has memory for, by cluster id
 */
public record BrokersStatus(
    NodeCapacity capacity,
    Map<UUID, ClusterStatus> clusters,
    Map<UUID, StateLimits> proposedLimits) {
  /** The status of a node that has not opened its clusters yet. */
  public static final BrokersStatus NONE =
      new BrokersStatus(NodeCapacity.UNKNOWN, Map.of(), Map.of());

  /**
   * The status of one cluster on the reporting node.
   *
   * @param kafkaAddress the address that the node advertises to Kafka clients
   * @param leaders the leaders on the node, by group number
   * @param brokers the brokers on the node, by broker id
   * @param copyProgress the progress of incoming file transfers in percent, by reassignment id
   * @param extraBindings the node's addresses on the extra Kafka listeners
   * @param metadataIndex the applied index of the metadata view, if the node has the metadata
   *     leader
   */
  public record ClusterStatus(
      Optional<NodeAddress> kafkaAddress,
      Map<Integer, LeaderStatus> leaders,
      Map<Integer, LocalBrokerStatus> brokers,
      Map<Long, Integer> copyProgress,
      List<ExtraListener.Binding> extraBindings,
      Optional<Long> metadataIndex) {
    private ClusterStatus withoutSizes() {
      Map<Integer, LocalBrokerStatus> unsized = new HashMap<>();
      brokers.forEach((id, broker) -> unsized.put(id, broker.withoutSize()));
      return new ClusterStatus(
          kafkaAddress, leaders, unsized, copyProgress, extraBindings, metadataIndex);
    }
  }

  /**
   * The status of a group leader on the reporting node.
   *
   * @param diskFullReason why the group rejects events if the leader's disk is full, otherwise
   *     empty
   */
  public record LeaderStatus(int broker, long term, Optional<String> diskFullReason) {}

  /**
   * The status of a broker on the reporting node.
   *
   * @param sinceIndex identifies the {@link BrokerAssignment} that this status refers to
   * @param hasAllReplicas whether all replicas are running, so that none is being rebuilt after a
   *     loss of data
   * @param hasFailed whether an error or a resource shortage has stopped the broker
   */
  public record LocalBrokerStatus(
      long sinceIndex,
      boolean isRunning,
      boolean isInSync,
      boolean hasAllReplicas,
      boolean hasFailed,
      long sizeBytes) {
    private LocalBrokerStatus withoutSize() {
      return new LocalBrokerStatus(sinceIndex, isRunning, isInSync, hasAllReplicas, hasFailed, 0);
    }
  }

  BrokersStatus withCapacity(NodeCapacity newCapacity) {
    return new BrokersStatus(newCapacity, clusters, proposedLimits);
  }

  /** See {@link NodeStatus#withoutMeasurements}. */
  BrokersStatus withoutMeasurements() {
    Map<UUID, ClusterStatus> unsized = new HashMap<>();
    clusters.forEach((id, cluster) -> unsized.put(id, cluster.withoutSizes()));
    var limits =
        new NodeCapacity(
            capacity.zone(), 0, 0, 0, capacity.maxBrokers(), capacity.maxBrokersForState());
    return new BrokersStatus(limits, unsized, proposedLimits);
  }

  boolean reportsKafkaPort(int port) {
    return clusters.values().stream()
        .anyMatch(cluster ->
            cluster.kafkaAddress().filter(address -> address.port() == port).isPresent()
                || cluster.extraBindings().stream().anyMatch(binding -> binding.port() == port));
  }

  public Optional<ClusterStatus> cluster(UUID id) {
    return Optional.ofNullable(clusters.get(id));
  }

  /** Returns the broker's status, or empty if none is reported for the given assignment. */
  public Optional<LocalBrokerStatus> broker(BrokerName name, BrokerAssignment assignment) {
    return cluster(name.cluster())
        .map(status -> status.brokers().get(name.broker()))
        .filter(status -> status.sinceIndex() == assignment.sinceIndex());
  }
}
