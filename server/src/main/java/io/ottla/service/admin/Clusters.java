package io.ottla.service.admin;

import io.ottla.cluster.directory.layout.LogDirectories;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.membership.BrokerControl.BrokerAction;
import io.ottla.cluster.runtime.Broker;
import io.ottla.cluster.runtime.BrokerState;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.ClusterCreator;
import io.ottla.cluster.runtime.ClusterSpec;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.service.queue.QueueLosses;
import io.ottla.state.metadata.Names;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.function.Supplier;

/**
 * Creates, alters and deletes clusters, and stops and starts their brokers. Stopping a broker is
 * not persistent: all brokers start when the process restarts. Thread-safe.
 */
public final class Clusters {

  private final Deployment deployment;

  public Clusters(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * A request to create a cluster. Empty settings take their defaults.
   *
   * @param retentionHours the retention in hours, possibly fractional; -1 means unlimited
   * @param kafkaPort the first Kafka port, or a special value defined by {@link KafkaPorts}. If
   *     empty, only the default cluster gets the default ports
   */
  public record NewCluster(
      String name,
      OptionalInt numBrokers,
      Optional<String> logDirectory,
      OptionalInt partitions,
      OptionalDouble retentionHours,
      OptionalInt kafkaPort) {}

  /** Creates a cluster atomically, and waits for its Kafka ports to open. */
  public ServiceResult<ClusterDescription> create(NewCluster request) {
    return create(request, OptionalInt.empty())
        .then(
            cluster -> {
              cluster.locator().awaitPorts();
              return ServiceResult.ok(ClusterDescriptions.of(cluster));
            });
  }

  /**
   * Creates a cluster atomically, without waiting for its Kafka ports.
   *
   * @param originalNumber the cluster's original number if it is being restored from a backup,
   *     otherwise empty
   */
  public ServiceResult<Cluster> create(NewCluster request, OptionalInt originalNumber) {
    var audit =
        AuditedOperation.begin(OperationType.CLUSTER_CREATE, request.name()).in(request.name());
    return audit.end(create(request, originalNumber, audit));
  }

  private ServiceResult<Cluster> create(
      NewCluster request, OptionalInt originalNumber, AuditedOperation audit) {
    int brokers = request.numBrokers().orElse(deployment.defaultBrokers());
    int maxPartitions = deployment.settings().maxTopicPartitions();
    int partitions = request.partitions().orElse(deployment.defaultPartitions());
    double retentionHours = request.retentionHours().orElse(ClusterCreator.RETENTION_HOURS);
    if (!Names.isClusterName(request.name())) {
      return invalid("name", "name must match " + Names.CLUSTER_REGEX);
    }
    if (brokers < 1 || brokers > deployment.maxBrokers()) {
      return invalid("num_brokers", "num_brokers must be between 1 and " + deployment.maxBrokers());
    }
    Optional<ServiceError> topicDefaultsError =
        TopicRules.validatePartitions(partitions, maxPartitions)
            .or(() -> TopicRules.validateRetention(retentionHours));
    if (topicDefaultsError.isPresent()) {
      return ServiceResult.rejected(topicDefaultsError.get());
    }
    String logDirectory =
        request.logDirectory().map(LogDirectories::normalize).orElse(request.name());
    audit
        .with("num_brokers", brokers)
        .with("log_directory", logDirectory)
        .with("partitions", partitions)
        .with("retention_hours", retentionHours)
        .with("kafka_port", request.kafkaPort());
    return deployment.createCluster(
        new ClusterSpec(
            request.name(),
            brokers,
            logDirectory,
            partitions,
            retentionHours,
            originalNumber,
            request.kafkaPort()));
  }

  private static ServiceResult<Cluster> invalid(String field, String detail) {
    return ServiceResult.rejected(ServiceError.invalid(field, detail));
  }

  /**
   * Alters a cluster, and waits for its Kafka ports to open. A rejected request changes nothing.
   *
   * @param kafkaPort the first Kafka port, or a special value defined by {@link KafkaPorts}; empty
   *     to leave it unchanged
   */
  public ServiceResult<ClusterDescription> alter(String cluster, OptionalInt kafkaPort) {
    var audit =
        AuditedOperation.begin(OperationType.CLUSTER_ALTER, cluster)
            .in(cluster)
            .with("kafka_port", kafkaPort);
    return audit.end(
        deployment
            .alterCluster(cluster, kafkaPort)
            .then(
                altered -> {
                  altered.locator().awaitPorts();
                  return ServiceResult.ok(ClusterDescriptions.of(altered));
                }));
  }

  /**
   * Adds brokers to a cluster by splitting its cells, and waits for the cluster to become ready.
   *
   * @param brokers the new number of brokers, which must be a multiple of the current number
   * @param allowsShorterIdWindow whether to proceed even if event ids could be evicted
   */
  public ServiceResult<ClusterDescription> split(
      String cluster, int brokers, boolean allowsShorterIdWindow) {
    var audit =
        AuditedOperation.begin(OperationType.CLUSTER_SPLIT, cluster)
            .in(cluster)
            .with("num_brokers", brokers)
            .with("allow_shorter_id_window", allowsShorterIdWindow);
    return audit.end(
        deployment
            .resolveCluster(Optional.of(cluster))
            .then(
                resolved ->
                    SplitCluster.split(brokers, allowsShorterIdWindow, resolved, deployment))
            .map(expanded -> ClusterDescriptions.of(expanded)));
  }

  /**
   * Deletes a cluster, and blocks until its directory has been removed.
   *
   * @param isForced see {@link QueueLosses#check}. The jobs of an offline cluster are not checked
   */
  public ServiceResult<Done> delete(String name, boolean isForced) {
    var audit = AuditedOperation.begin(OperationType.CLUSTER_DELETE, name).in(name);
    Supplier<ServiceResult<Done>> deletion = () -> deployment.deleteCluster(name);
    return audit.end(
        deployment
            .resolveCluster(Optional.of(name))
            .toOptional()
            .map(QueueLosses::ofClusterDeletion)
            .map(losses -> losses.check(isForced).then(_ -> losses.logClusterDeletion(deletion)))
            .orElseGet(deletion));
  }

  /** Deletes an offline cluster that is selected by its log directory. */
  public ServiceResult<Done> deleteOffline(String logDirectory) {
    var audit =
        AuditedOperation.begin(OperationType.CLUSTER_DELETE, "")
            .with("log_directory", logDirectory);
    return audit.end(deployment.deleteOfflineCluster(LogDirectories.normalize(logDirectory)));
  }

  /** The ways to stop a broker. */
  public enum StopMode {
    /** Transfers the leadership of the broker's groups before stopping. */
    CLEAN,
    /** Stops abruptly, simulating a machine failure. */
    CRASH
  }

  /** Stops a broker; has no effect on a stopped one. */
  public ServiceResult<BrokerDescription> stopBroker(String cluster, int brokerId, StopMode mode) {
    var audit =
        AuditedOperation.begin(OperationType.BROKER_STOP, Integer.toString(brokerId))
            .in(cluster)
            .with("mode", mode.name().toLowerCase(Locale.ROOT));
    return audit.end(
        controlBroker(
            cluster,
            brokerId,
            switch (mode) {
              case CLEAN -> BrokerAction.STOP;
              case CRASH -> BrokerAction.CRASH;
            }));
  }

  /**
   * Starts a broker; has no effect on a running one. The broker then catches up or is rebuilt
   * automatically.
   */
  public ServiceResult<BrokerDescription> startBroker(String cluster, int brokerId) {
    var audit =
        AuditedOperation.begin(OperationType.BROKER_START, Integer.toString(brokerId)).in(cluster);
    return audit.end(controlBroker(cluster, brokerId, BrokerAction.START));
  }

  private ServiceResult<BrokerDescription> controlBroker(
      String cluster, int brokerId, BrokerAction action) {
    return findBroker(cluster, brokerId)
        .then(
            resolved ->
                resolved
                    .cluster
                    .locator()
                    .startOrStop(resolved.broker, action)
                    .map(
                        _ ->
                            ClusterDescriptions.describeBroker(
                                resolved.cluster, resolved.broker, stateAfter(resolved, action))));
  }

  /**
   * Returns the broker's state after an action. For a remote broker, it is inferred from the
   * action, because status reports arrive with a delay.
   */
  private static BrokerState stateAfter(ResolvedBroker resolved, BrokerAction action) {
    if (resolved.cluster.locator().isLocal(resolved.broker)) {
      return resolved.broker.state();
    }
    return action == BrokerAction.START ? BrokerState.RUNNING : BrokerState.STOPPED;
  }

  private record ResolvedBroker(Cluster cluster, Broker broker) {}

  private ServiceResult<ResolvedBroker> findBroker(String cluster, int brokerId) {
    return deployment
        .resolveCluster(Optional.of(cluster))
        .then(resolved -> findBroker(resolved, brokerId));
  }

  private static ServiceResult<ResolvedBroker> findBroker(Cluster cluster, int brokerId) {
    var broker = cluster.broker(brokerId);
    if (broker.isEmpty()) {
      return ServiceResult.rejected(
          ErrorCode.BROKER_NOT_FOUND, "cluster " + cluster.name() + " has no broker " + brokerId);
    }
    return ServiceResult.ok(new ResolvedBroker(cluster, broker.get()));
  }
}
