package io.ottla.broker.administer;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.host.Cluster;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.port.KafkaPorts;
import io.ottla.metadata.ClusterIdentity;
import io.ottla.metadata.Names;
import io.ottla.metadata.TopicConfig;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;

/**
 * Creates a cluster with its brokers, and answers when its first topic can be created. Thread-safe.
 */
public final class CreateCluster {
  private static final int DEFAULT_PARTITIONS = 3;
  private static final double DEFAULT_RETENTION_HOURS = 168;

  private final Deployment deployment;

  public CreateCluster(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * A request to create a cluster; absent settings get their defaults.
   *
   * @param retentionHours the retention in hours, with fractions; -1 means for ever
   * @param kafkaPort the first port for Kafka's clients, or one of the other choices of {@link
   *     KafkaPorts}. If absent, the first cluster gets the usual ports
   */
  public record Request(
      String name,
      OptionalInt numBrokers,
      Optional<String> logDirectory,
      OptionalInt partitions,
      OptionalDouble retentionHours,
      OptionalInt kafkaPort) {
    /** Creates a request that says nothing of ports for Kafka's clients. */
    public Request(
        String name,
        OptionalInt numBrokers,
        Optional<String> logDirectory,
        OptionalInt partitions,
        OptionalDouble retentionHours) {
      this(name, numBrokers, logDirectory, partitions, retentionHours, OptionalInt.empty());
    }
  }

  /** Creates the cluster as requested, or not at all. */
  public Answer<ClusterDescription> create(Request request) {
    return create(request, OptionalInt.empty())
        .then(
            cluster -> {
              cluster.places().awaitPorts();
              return Answer.ok(ClusterDescriptions.of(cluster));
            });
  }

  /**
   * Creates the cluster as requested, or not at all.
   *
   * @param formerNumber the number that the cluster had, if it is restored from a backup
   */
  public Answer<Cluster> create(Request request, OptionalInt formerNumber) {
    int brokers = request.numBrokers().orElse(deployment.usualBrokers());
    int mostPartitions = deployment.mostTopicPartitions();
    int partitions = request.partitions().orElse(Math.min(DEFAULT_PARTITIONS, mostPartitions));
    double retentionHours = request.retentionHours().orElse(DEFAULT_RETENTION_HOURS);
    if (!Names.isClusterName(request.name())) {
      return invalid("name", "name must match " + Names.CLUSTER_FORM);
    }
    if (brokers < 1 || brokers > ClusterIdentity.MAX_BROKERS) {
      return invalid("num_brokers", "num_brokers must be 1 to " + ClusterIdentity.MAX_BROKERS);
    }
    Optional<Refusal> badDefault =
        TopicRules.partitionsRefusal(partitions, mostPartitions)
            .or(() -> TopicRules.configRefusal(TopicConfig.withRetention(retentionHours)));
    if (badDefault.isPresent()) {
      return Answer.refused(badDefault.get());
    }
    String logDirectory = request.logDirectory().orElse(request.name());
    return deployment.createCluster(
        new Deployment.Wanted(
            request.name(),
            brokers,
            logDirectory,
            partitions,
            retentionHours,
            formerNumber,
            request.kafkaPort()));
  }

  private static Answer<Cluster> invalid(String field, String detail) {
    return Answer.refused(Refusal.invalid(field, detail));
  }
}
