package io.ottla.service.admin;

import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.membership.BrokerControl.BrokerAction;
import io.ottla.cluster.runtime.Broker;
import io.ottla.cluster.runtime.BrokerState;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.TopicConfig;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;

/**
 * Creates, changes and deletes clusters, and stops and starts their brokers. After a restart of the
 * process, all brokers start again. Thread-safe.
 */
public final class Clusters {
  /** The name of the cluster that comes with the first topic. */
  static final String FIRST_NAME = "main";

  private static final int DEFAULT_PARTITIONS = 3;
  static final double DEFAULT_RETENTION_HOURS = 168;

  private final Deployment deployment;

  public Clusters(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * A request to create a cluster; absent settings get their defaults.
   *
   * @param retentionHours the retention in hours, with fractions; -1 means for ever
   * @param kafkaPort the first port for Kafka's clients, or one of the other choices of {@link
   *     KafkaPorts}. If absent, the first cluster gets the usual ports
   */
  public record NewCluster(
      String name,
      OptionalInt numBrokers,
      Optional<String> logDirectory,
      OptionalInt partitions,
      OptionalDouble retentionHours,
      OptionalInt kafkaPort) {
    /** Creates a request that says nothing of ports for Kafka's clients. */
    public NewCluster(
        String name,
        OptionalInt numBrokers,
        Optional<String> logDirectory,
        OptionalInt partitions,
        OptionalDouble retentionHours) {
      this(name, numBrokers, logDirectory, partitions, retentionHours, OptionalInt.empty());
    }
  }

  /** Creates the cluster as requested, or not at all. */
  public ServiceResult<ClusterDescription> create(NewCluster request) {
    return create(request, OptionalInt.empty())
        .then(
            cluster -> {
              cluster.locator().awaitPorts();
              return ServiceResult.ok(ClusterDescriptions.of(cluster));
            });
  }

  /**
   * Creates the cluster as requested, or not at all.
   *
   * @param formerNumber the number that the cluster had, if it is restored from a backup
   */
  public ServiceResult<Cluster> create(NewCluster request, OptionalInt formerNumber) {
    int brokers = request.numBrokers().orElse(deployment.defaultBrokers());
    int mostPartitions = deployment.maxTopicPartitions();
    int partitions = request.partitions().orElse(Math.min(DEFAULT_PARTITIONS, mostPartitions));
    double retentionHours = request.retentionHours().orElse(DEFAULT_RETENTION_HOURS);
    if (!Names.isClusterName(request.name())) {
      return invalid("name", "name must match " + Names.CLUSTER_REGEX);
    }
    if (brokers < 1 || brokers > deployment.maxBrokers()) {
      return invalid("num_brokers", "num_brokers must be 1 to " + deployment.maxBrokers());
    }
    Optional<ServiceError> badDefault =
        TopicRules.partitionsRefusal(partitions, mostPartitions)
            .or(() -> TopicRules.configRefusal(TopicConfig.defaults(retentionHours)));
    if (badDefault.isPresent()) {
      return ServiceResult.rejected(badDefault.get());
    }
    String logDirectory = request.logDirectory().orElse(request.name());
    return deployment.createCluster(
        new Deployment.ClusterSpec(
            request.name(),
            brokers,
            logDirectory,
            partitions,
            retentionHours,
            formerNumber,
            request.kafkaPort()));
  }

  /** Creates the cluster {@value #FIRST_NAME} with the defaults, unless there is any cluster. */
  ServiceResult<Done> createFirst() {
    var request =
        new NewCluster(
            FIRST_NAME,
            OptionalInt.empty(),
            Optional.empty(),
            OptionalInt.empty(),
            OptionalDouble.empty());
    return deployment.ifNoCluster(() -> create(request).map(_ -> Done.DONE));
  }

  private static ServiceResult<Cluster> invalid(String field, String detail) {
    return ServiceResult.rejected(ServiceError.invalid(field, detail));
  }

  /**
   * Changes a cluster, or nothing if it is refused. Waits until the ports are open.
   *
   * @param kafkaPort the first port, or one of the other choices of {@link KafkaPorts}; empty if
   *     nothing is to change
   */
  public ServiceResult<ClusterDescription> alter(String cluster, OptionalInt kafkaPort) {
    return deployment
        .alterCluster(cluster, kafkaPort)
        .then(
            altered -> {
              altered.locator().awaitPorts();
              return ServiceResult.ok(ClusterDescriptions.of(altered));
            });
  }

  /**
   * Splits the cells of a cluster until it has this number of brokers, a multiple of the present
   * one.
   */
  public ServiceResult<ClusterDescription> split(String cluster, int brokers) {
    return deployment
        .resolveCluster(Optional.of(cluster))
        .then(found -> SplitCluster.into(brokers, found, deployment.nodes()))
        .map(split -> ClusterDescriptions.of(split));
  }

  /** Deletes the cluster, and answers once its directory is removed. */
  public ServiceResult<Done> delete(String name) {
    return deployment.deleteCluster(name);
  }

  /** The ways to stop a broker. */
  public enum StopMode {
    /** The broker first hands over its leaderships. */
    CLEAN,
    /** The broker stops as if its machine were lost. */
    CRASH
  }

  /** Stops a broker; has no effect on a stopped one. */
  public ServiceResult<BrokerDescription> stopBroker(String cluster, int brokerId, StopMode mode) {
    return control(
        cluster,
        brokerId,
        switch (mode) {
          case CLEAN -> BrokerAction.STOP;
          case CRASH -> BrokerAction.CRASH;
        });
  }

  /**
   * Starts a broker; has no effect on a running one. The broker then catches up, or is rebuilt,
   * without further requests.
   */
  public ServiceResult<BrokerDescription> startBroker(String cluster, int brokerId) {
    return control(cluster, brokerId, BrokerAction.START);
  }

  private ServiceResult<BrokerDescription> control(
      String cluster, int brokerId, BrokerAction action) {
    return find(cluster, brokerId)
        .then(
            found -> {
              String refusal = found.cluster.locator().control(found.broker, action);
              return refusal.isEmpty()
                  ? ServiceResult.ok(
                      ClusterDescriptions.broker(found.cluster, found.broker, after(found, action)))
                  : ServiceResult.rejected(ErrorCode.BROKER_FAILED, refusal);
            });
  }

  /** Returns the state of the broker now. Other nodes report it a moment later. */
  private static BrokerState after(FoundBroker found, BrokerAction action) {
    if (found.cluster.locator().isLocal(found.broker)) {
      return found.broker.state();
    }
    return action == BrokerAction.START ? BrokerState.RUNNING : BrokerState.STOPPED;
  }

  private record FoundBroker(Cluster cluster, Broker broker) {}

  private ServiceResult<FoundBroker> find(String cluster, int brokerId) {
    return deployment
        .resolveCluster(Optional.of(cluster))
        .then(found -> findBroker(found, brokerId));
  }

  private static ServiceResult<FoundBroker> findBroker(Cluster cluster, int brokerId) {
    var broker = cluster.broker(brokerId);
    if (broker.isEmpty()) {
      return ServiceResult.rejected(
          ErrorCode.BROKER_NOT_FOUND, "cluster " + cluster.name() + " has no broker " + brokerId);
    }
    return ServiceResult.ok(new FoundBroker(cluster, broker.get()));
  }
}
