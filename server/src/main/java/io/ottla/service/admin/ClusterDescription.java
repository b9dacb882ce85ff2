package io.ottla.service.admin;

import io.ottla.cluster.directory.identity.QuarantinedDirectory;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.runtime.BrokerState;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * A cluster as its users see it. Immutable.
 *
 * @param durability which failures the cluster survives, for a person
 * @param retentionHours the retention in hours, with fractions; -1 means for ever
 * @param kafka where Kafka's clients connect first, as {@code host:port}, or else a clause that
 *     says why they cannot; empty if the cluster has no ports for them
 * @param setAside the directories that stood in the place of brokers' directories but belong to
 *     none; empty if the description was requested without them
 * @param topics the topics; empty if the description was requested without them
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
    List<BrokerDescription> brokers,
    Optional<String> kafka,
    long createdAtMs,
    Optional<List<QuarantinedDirectory>> setAside,
    Optional<List<TopicDescription>> topics) {

  /**
   * A broker of the cluster.
   *
   * @param kafkaPort the port for Kafka's clients; empty if the broker has none at the moment
   * @param directory the directory, relative to the data directory
   * @param reason the reason why the broker has failed or cannot start, or the resource that it
   *     waits for
   * @param space the space on the broker's disk; empty if this process does not know it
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
