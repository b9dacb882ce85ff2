package io.ottla.service.admin;

import io.ottla.cluster.directory.layout.LogDirectories;
import io.ottla.cluster.node.membership.BrokerControl.BrokerAction;
import io.ottla.cluster.runtime.ClusterCreator;
import io.ottla.cluster.runtime.ClusterSpec;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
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
  public ClusterDescription create(NewCluster request) {
    Cluster cluster = create(request, OptionalInt.empty());
    cluster.locator().awaitPorts();
    return ClusterDescriptions.of(cluster);
  }

  /**
   * Creates a cluster atomically, without waiting for its Kafka ports.
   *
   * @param originalNumber the cluster's original number if it is being restored from a backup,
   *     otherwise empty
   */
  public Cluster create(NewCluster request, OptionalInt originalNumber) {
    var audit =
        AuditedOperation.begin(OperationType.CLUSTER_CREATE, request.name()).in(request.name());
    return audit.call(() -> {
      ClusterSpec spec = specOf(request, originalNumber);
      audit
          .with("num_brokers", spec.brokers())
          .with("log_directory", spec.logDirectory())
          .with("partitions", spec.partitions())
          .with("retention_hours", spec.retentionHours())
          .with("kafka_port", request.kafkaPort());
      return deployment.createCluster(spec);
    });
  }

  /** Rejects a cluster that could not be created at present, and creates nothing. */
  public void check(NewCluster request, OptionalInt originalNumber) {
    deployment.checkNewCluster(specOf(request, originalNumber));
  }

  private ClusterSpec specOf(NewCluster request, OptionalInt originalNumber) {
    int brokers = request.numBrokers().orElse(deployment.defaultBrokers());
    int maxPartitions = deployment.settings().maxTopicPartitions();
    int partitions = request.partitions().orElse(deployment.defaultPartitions());
    double retentionHours = request.retentionHours().orElse(ClusterCreator.RETENTION_HOURS);
    if (!Names.isClusterName(request.name())) {
      throw ServiceException.invalid("name", "name must match " + Names.CLUSTER_REGEX);
    }
    if (brokers < 1 || brokers > deployment.maxBrokers()) {
      throw ServiceException.invalid(
          "num_brokers", "num_brokers must be between 1 and " + deployment.maxBrokers());
    }
    TopicRules.validatePartitions(partitions, maxPartitions);
    TopicRules.validateRetention(retentionHours);
    String logDirectory =
        request.logDirectory().map(LogDirectories::normalize).orElse(request.name());
    return new ClusterSpec(
        request.name(),
        brokers,
        logDirectory,
        partitions,
        retentionHours,
        originalNumber,
        request.kafkaPort());
  }

  /**
   * Alters a cluster, and waits for its Kafka ports to open. A rejected request changes nothing.
   *
   * @param kafkaPort the first Kafka port, or a special value defined by {@link KafkaPorts}; empty
   *     to leave it unchanged
   */
  public ClusterDescription alter(String cluster, OptionalInt kafkaPort) {
    var audit =
        AuditedOperation.begin(OperationType.CLUSTER_ALTER, cluster)
            .in(cluster)
            .with("kafka_port", kafkaPort);
    return audit.call(() -> {
      Cluster altered = deployment.alterCluster(cluster, kafkaPort);
      altered.locator().awaitPorts();
      return ClusterDescriptions.of(altered);
    });
  }

  /**
   * Adds brokers to a cluster by splitting its cells, and waits for the cluster to become ready.
   *
   * @param brokers the new number of brokers, which must be a multiple of the current number
   */
  public ClusterDescription split(String cluster, int brokers) {
    var audit =
        AuditedOperation.begin(OperationType.CLUSTER_SPLIT, cluster)
            .in(cluster)
            .with("num_brokers", brokers);
    return audit.call(() -> {
      Cluster resolved = deployment.resolveCluster(Optional.of(cluster));
      SplitCluster.split(brokers, resolved, deployment);
      return ClusterDescriptions.of(resolved);
    });
  }

  /**
   * Deletes a cluster, and blocks until its directory has been removed.
   *
   * @param isForced see {@link QueueLosses#check}. The jobs of an offline cluster are not checked
   */
  public void delete(String name, boolean isForced) {
    var audit = AuditedOperation.begin(OperationType.CLUSTER_DELETE, name).in(name);
    audit.run(() -> {
      Optional<Cluster> online =
          ServiceResult.of(() -> deployment.resolveCluster(Optional.of(name))).toOptional();
      if (online.isEmpty()) {
        deployment.deleteCluster(name);
        return;
      }
      QueueLosses losses = QueueLosses.ofClusterDeletion(online.get());
      losses.check(isForced);
      losses.logClusterDeletion(() -> deployment.deleteCluster(name));
    });
  }

  /** Deletes an offline cluster that is selected by its log directory. */
  public void deleteOffline(String logDirectory) {
    var audit =
        AuditedOperation.begin(OperationType.CLUSTER_DELETE, "")
            .with("log_directory", logDirectory);
    audit.run(() -> deployment.deleteOfflineCluster(LogDirectories.normalize(logDirectory)));
  }

  /** The ways to stop a broker. */
  public enum StopMode {
    /** Transfers the leadership of the broker's groups before stopping. */
    CLEAN,
    /** Stops abruptly, simulating a machine failure. */
    CRASH
  }

  /** Stops a broker; has no effect on a stopped one. */
  public BrokerDescription stopBroker(String cluster, int brokerId, StopMode mode) {
    var audit =
        AuditedOperation.begin(OperationType.BROKER_STOP, Integer.toString(brokerId))
            .in(cluster)
            .with("mode", mode.name().toLowerCase(Locale.ROOT));
    BrokerAction action =
        switch (mode) {
          case CLEAN -> BrokerAction.STOP;
          case CRASH -> BrokerAction.CRASH;
        };
    return audit.call(() -> controlBroker(cluster, brokerId, action));
  }

  /**
   * Starts a broker; has no effect on a running one. The broker then catches up or is rebuilt
   * automatically.
   */
  public BrokerDescription startBroker(String cluster, int brokerId) {
    var audit =
        AuditedOperation.begin(OperationType.BROKER_START, Integer.toString(brokerId)).in(cluster);
    return audit.call(() -> controlBroker(cluster, brokerId, BrokerAction.START));
  }

  private BrokerDescription controlBroker(String name, int brokerId, BrokerAction action) {
    Cluster cluster = deployment.resolveCluster(Optional.of(name));
    Broker broker = cluster.broker(brokerId).orElse(null);
    if (broker == null) {
      throw new ServiceException(
          ErrorCode.BROKER_NOT_FOUND, "cluster " + cluster.name() + " has no broker " + brokerId);
    }
    cluster.locator().startOrStop(broker, action);
    // A remote broker's state is inferred from the action, because its status reports are delayed.
    BrokerState inferred = action == BrokerAction.START ? BrokerState.RUNNING : BrokerState.STOPPED;
    BrokerState state = cluster.locator().isLocal(broker) ? broker.state() : inferred;
    return ClusterDescriptions.describeBroker(cluster, broker, state);
  }
}
