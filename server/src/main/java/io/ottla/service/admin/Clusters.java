package io.ottla.service.admin;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.directory.layout.LogDirectories;
import io.ottla.cluster.node.membership.BrokerControl.BrokerAction;
import io.ottla.cluster.runtime.ClusterCreator;
import io.ottla.cluster.runtime.ClusterSpec;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.OfflineCluster;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.replication.api.GroupSpec;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.service.admin.ClusterDescription.BrokerDescription;
import io.ottla.service.queue.QueueLosses;
import io.ottla.state.metadata.Names;
import io.ottla.state.metadata.Topic;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Creates, alters and deletes clusters, and stops and starts their brokers. Stopping a broker is
 * not persistent: all brokers start when the process restarts. Thread-safe.
 */
public final class Clusters {

  private final Deployment deployment;

  /**
   * The brokers that were just stopped, which the status reports of other nodes still show as
   * running.
   */
  private final Cache<Broker, Boolean> justStopped =
      Caffeine.newBuilder().expireAfterWrite(Duration.ofSeconds(5)).build();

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
   * @param consent must allow the loss of jobs, unless the cluster is offline
   */
  public void delete(String name, Consent consent) {
    var audit = AuditedOperation.begin(OperationType.CLUSTER_DELETE, name).in(name);
    audit.run(() -> {
      var preflight = new Preflight(name, "delete cluster " + name);
      ServiceResult<Cluster> resolved =
          ServiceResult.of(() -> deployment.resolveCluster(Optional.of(name)));
      if (!(resolved instanceof ServiceResult.Ok<Cluster>(Cluster online))) {
        preflight
            .note(() -> findOffline(offline -> offline.name().equals(Optional.of(name))))
            .require(consent);
        deployment.deleteCluster(name);
        return;
      }
      QueueLosses losses = QueueLosses.ofCluster(online);
      preflight.guard(losses::find).note(() -> findEvents(online)).require(consent);
      losses.logClusterDeletion(() -> deployment.deleteCluster(name));
    });
  }

  private static List<Consequence> findEvents(Cluster cluster) {
    Map<String, Long> byTopic =
        cluster.view().topics().stream()
            .filter(topic -> !topic.internal())
            .collect(
                Collectors.toMap(
                    Topic::name, topic -> new EventLosses(cluster, topic).countEvents()));
    return List.of(
        Consequence.ofEach(Kind.EVENTS_DELETED, byTopic, "event", "This would delete %s of %s."));
  }

  private List<Consequence> findOffline(Predicate<OfflineCluster> isSelected) {
    OfflineCluster offline =
        deployment.offlineClusters().stream()
            .filter(isSelected)
            .findAny()
            .orElseThrow(() ->
                new ServiceException(ErrorCode.CLUSTER_NOT_FOUND, "there is no such cluster"));
    try {
      deployment.requireDeletable(offline);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return List.of(
        Consequence.of(
            Kind.DATA_DELETED,
            "This would delete what is left of the offline cluster in "
                + offline.logDirectory()
                + "."));
  }

  /** Deletes an offline cluster that is selected by its log directory. */
  public void deleteOffline(String logDirectory, Consent consent) {
    var audit =
        AuditedOperation.begin(OperationType.CLUSTER_DELETE, "")
            .with("log_directory", logDirectory);
    audit.run(() -> {
      String directory = LogDirectories.normalize(logDirectory);
      new Preflight(Optional.empty(), "delete the offline cluster in " + directory)
          .note(() -> findOffline(offline -> offline.logDirectory().equals(directory)))
          .require(consent);
      deployment.deleteOfflineCluster(directory);
    });
  }

  /** The ways to stop a broker. */
  public enum StopMode {
    /** Transfers the leadership of the broker's groups before stopping. */
    CLEAN,
    /** Stops abruptly, simulating a machine failure. */
    CRASH
  }

  /**
   * Stops a broker; has no effect on a stopped one.
   *
   * @param consent must allow the loss of a majority that needs this broker
   */
  public BrokerDescription stopBroker(
      String cluster, int brokerId, StopMode mode, Consent consent) {
    var audit =
        AuditedOperation.begin(OperationType.BROKER_STOP, Integer.toString(brokerId))
            .in(cluster)
            .with("mode", mode.name().toLowerCase(Locale.ROOT));
    BrokerAction action =
        switch (mode) {
          case CLEAN -> BrokerAction.STOP;
          case CRASH -> BrokerAction.CRASH;
        };
    return audit.call(() -> {
      Cluster resolved = deployment.resolveCluster(Optional.of(cluster));
      Broker broker = findBroker(resolved, brokerId);
      // Two stops that are safe alone may not be safe together.
      synchronized (justStopped) {
        new Preflight(resolved.name(), "stop broker " + brokerId)
            .guard(() -> findLostMajority(resolved, broker))
            .require(consent);
        BrokerDescription stopped = controlBroker(resolved, broker, action);
        justStopped.put(broker, true);
        return stopped;
      }
    });
  }

  private List<Consequence> findLostMajority(Cluster cluster, Broker stopping) {
    Set<Integer> voters =
        cluster.brokers().stream()
            .filter(cluster.locator()::countsTowardsQuorum)
            .filter(broker -> justStopped.getIfPresent(broker) == null)
            .map(Broker::id)
            .collect(Collectors.toSet());
    boolean isNeeded =
        voters.contains(stopping.id())
            && ClusterLayout.groups(cluster.identity()).stream()
                .map(GroupSpec::memberBrokerIds)
                .anyMatch(members ->
                    members.contains(stopping.id())
                        && members.stream().filter(voters::contains).count()
                            == members.size() / 2 + 1);
    String message =
        "Without broker %d, cluster %s would lose a majority. Publishing would stop until a broker is started."
            .formatted(stopping.id(), cluster.name());
    return isNeeded ? List.of(Consequence.of(Kind.MAJORITY_LOST, message).guarded()) : List.of();
  }

  /**
   * Starts a broker; has no effect on a running one. The broker then catches up or is rebuilt
   * automatically.
   */
  public BrokerDescription startBroker(String cluster, int brokerId) {
    var audit =
        AuditedOperation.begin(OperationType.BROKER_START, Integer.toString(brokerId)).in(cluster);
    return audit.call(() -> {
      Cluster resolved = deployment.resolveCluster(Optional.of(cluster));
      Broker broker = findBroker(resolved, brokerId);
      justStopped.invalidate(broker);
      return controlBroker(resolved, broker, BrokerAction.START);
    });
  }

  private static Broker findBroker(Cluster cluster, int id) {
    return cluster
        .broker(id)
        .orElseThrow(() ->
            new ServiceException(
                ErrorCode.BROKER_NOT_FOUND, "cluster " + cluster.name() + " has no broker " + id));
  }

  private static BrokerDescription controlBroker(
      Cluster cluster, Broker broker, BrokerAction action) {
    cluster.locator().startOrStop(broker, action);
    // A remote broker's state is inferred from the action, because its status reports are delayed.
    BrokerState inferred = action == BrokerAction.START ? BrokerState.RUNNING : BrokerState.STOPPED;
    BrokerState state = cluster.locator().isLocal(broker) ? broker.state() : inferred;
    return ClusterDescriptions.describeBroker(cluster, broker, state);
  }
}
