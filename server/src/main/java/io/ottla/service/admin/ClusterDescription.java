package io.ottla.service.admin;

import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.runtime.QuarantineListing.ListedDirectory;
import io.ottla.cluster.runtime.broker.BrokerState;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * The user-facing description of a cluster. Immutable.
 *
 * @param durability a human-readable summary of the failures that the cluster tolerates
 * @param partitions the default number of partitions for new topics
 * @param retentionHours the default retention in hours, possibly fractional; -1 means unlimited
 * @param offloadsByDefault whether a topic without {@code remote.storage.enable} is offloaded
 * @param kafkaAddress the Kafka bootstrap address as {@code host:port}; empty if no port is open
 * @param kafkaError why a Kafka port of this process cannot be opened
 * @param isDefault whether a request without a cluster name refers to this cluster
 * @param quarantined directories that were found at a broker's path but belong to no broker; empty
 *     if not requested
 * @param topics the topics; empty if not requested
 */
public record ClusterDescription(
    UUID clusterId,
    String name,
    int replicationFactor,
    int toleratedFailures,
    String durability,
    String logDirectory,
    int partitions,
    double retentionHours,
    boolean offloadsByDefault,
    List<BrokerDescription> brokers,
    Optional<String> kafkaAddress,
    Optional<String> kafkaError,
    boolean isDefault,
    long createdAtMs,
    Optional<List<ListedDirectory>> quarantined,
    Optional<List<TopicDescription>> topics) {

  /**
   * A broker of the cluster.
   *
   * @param kafkaPort the Kafka port; empty if the broker currently has none
   * @param directory the broker directory, relative to the data directory
   * @param reason why the broker has failed or cannot start, or the resource that it is waiting for
   * @param space the usage of the broker's disk; empty if it is unknown or the broker is remote
   */
  public record BrokerDescription(
      int id,
      String host,
      int port,
      OptionalInt kafkaPort,
      BrokerState state,
      String directory,
      Optional<String> reason,
      Optional<DiskSpaceMonitor.MeasuredSpace> space) {}
}
