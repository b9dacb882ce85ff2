package io.ottla.cluster.runtime.cluster;

import static io.ottla.replication.api.GroupSpec.METADATA_GROUP;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.KafkaEndpoints;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.BrokerControl.BrokerAction;
import io.ottla.cluster.node.membership.NodeAddress;
import io.ottla.cluster.node.membership.ReplicaLogInfoSource.ReplicaLogInfo;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerLifecycle;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.serving.listener.AdvertisedAddress;
import io.ottla.cluster.serving.listener.KafkaPorts;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.SegmentSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Locates the brokers of a cluster, and gives uniform access to local and remote ones. In a
 * single-node deployment all brokers are local; otherwise, only those assigned to this node are.
 * Thread-safe.
 */
public abstract class BrokerLocator implements KafkaEndpoints {
  /**
   * Maximum time to wait for the local Kafka ports. The first one has to load the protocol's
   * classes, which takes seconds on a busy machine.
   */
  private static final Duration PORT_BIND_TIMEOUT = Duration.ofSeconds(20);

  /** Maximum additional time to wait for other nodes, which may be down or unable to bind. */
  private static final Duration REMOTE_PORT_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration PORT_POLL_INTERVAL = Duration.ofMillis(5);

  final ClusterMembers members;
  final BrokerLifecycle lifecycle;
  final ServerAddress localAddress;
  final ClusterNetwork network;
  private final List<Broker> localBrokers;
  private final IntFunction<ReplicationGroup> groups;
  private final KafkaPorts kafkaPorts;

  /**
   * Creates a locator.
   *
   * @param groups returns a group by its number, wherever its leader is
   * @param localAddress the address at which clients reach this process
   */
  BrokerLocator(
      ClusterComponents components,
      IntFunction<ReplicationGroup> groups,
      ServerAddress localAddress,
      boolean isMultiNode) {
    this.members = components.members();
    this.lifecycle = components.lifecycle();
    this.localBrokers = lifecycle.brokers();
    this.network = components.network();
    this.groups = groups;
    this.localAddress = localAddress;
    this.kafkaPorts =
        new KafkaPorts(localAddress.kafka(), components.directories().kafkaPort(), isMultiNode);
  }

  /** Returns a live view of the brokers that this process hosts. */
  public List<Broker> localBrokers() {
    return localBrokers;
  }

  /**
   * Returns the brokers that should be running in this process. Excludes those that are stopped for
   * the handover of a reassignment, and those that are being rebuilt for an unreachable node.
   */
  public abstract List<Broker> expectedLocalBrokers();

  /** Returns a human-readable description of the failures that the current placement tolerates. */
  public String durability() {
    boolean toleratesFailure = ClusterLayout.toleratedFailures(members.brokers().size()) > 0;
    if (localBrokers.size() < members.brokers().size()) {
      return toleratesFailure
          ? "survives the loss of one node and its disk"
          : "survives a process crash, but is unavailable while one node is down";
    }
    long directories =
        members.brokers().stream().map(broker -> broker.directory().getParent()).distinct().count();
    return toleratesFailure && directories == members.brokers().size()
        ? "survives a process crash or the loss of one data directory, but not the loss of"
            + " the machine"
        : "survives a process crash, but not the loss of the disk";
  }

  /** Returns whether a broker is assigned to this node. */
  public abstract boolean isLocal(Broker broker);

  /** Returns the node that a broker is assigned to; always 1 in a single-node deployment. */
  public abstract int nodeOf(int broker);

  /** Returns the node of a group's leader, if that is known. Never blocks. */
  OptionalInt leaderNode(int group) {
    return groups.apply(group).leadership().stream()
        .mapToInt(leader -> nodeOf(leader.brokerId()))
        .findAny();
  }

  /**
   * Returns a reason if a group has no reachable leader, and a replica on a running node that this
   * one cannot call. That replica may be the leader, so other nodes may serve the group. Never
   * blocks.
   */
  public Optional<String> reasonLeaderMayBeElsewhere() {
    return Optional.empty();
  }

  /** Returns whether a local or remote broker is running with all replicas in sync. */
  public abstract boolean isInSync(Broker broker);

  /** Returns the state of a local or remote broker. */
  public abstract BrokerState stateOf(Broker broker);

  /**
   * Returns the groups in which the broker's replica is not in sync. Until it is, the loss of
   * another broker may make them unavailable.
   */
  public List<Integer> laggingGroups(Broker broker) {
    int id = broker.id();
    return network.groups().stream()
        .filter(group -> group.memberBrokerIds().contains(id))
        .map(GroupSpec::number)
        .filter(group -> !isReplicaInSync(broker, group))
        .toList();
  }

  /** Returns whether a replica is running and has caught up since it started. */
  boolean isReplicaInSync(Broker broker, int group) {
    ReplicaStatus status =
        network.broker(broker.id()).map(link -> link.status(group)).orElse(ReplicaStatus.ABSENT);
    return status.running() && status.upToDate();
  }

  @Override
  public boolean hasInSyncReplica(int brokerId, int group) {
    return members.brokers().stream()
        .filter(broker -> broker.id() == brokerId)
        .anyMatch(broker ->
            isLocal(broker)
                ? broker.state() == BrokerState.RUNNING && isReplicaInSync(broker, group)
                : isInSync(broker));
  }

  /** Returns whether a broker can vote and acknowledge entries, based on local information. */
  public boolean countsTowardsQuorum(Broker broker) {
    return stateOf(broker) == BrokerState.RUNNING;
  }

  /**
   * Returns a broker's current HTTP address. Falls back to its address at creation while its node
   * is unreachable.
   */
  public abstract NodeAddress addressOf(Broker broker);

  @Override
  public KafkaPorts ports() {
    return kafkaPorts;
  }

  /** Returns the ids of the remote brokers that are known to be running and in sync. */
  Set<Integer> inSyncRemoteBrokers() {
    return members.brokers().stream()
        .filter(broker -> !isLocal(broker) && laggingGroups(broker).isEmpty())
        .map(Broker::id)
        .collect(Collectors.toSet());
  }

  /** Returns the endpoint that is advertised to Kafka clients for a broker. */
  public abstract BrokerEndpoint endpointOf(Broker broker);

  /** Returns the endpoint of a local listener, given its index among those of this process. */
  BrokerEndpoint localEndpoint(int id, int index) {
    AdvertisedAddress advertised = kafkaPorts.advertised(index);
    OptionalInt boundPort = kafkaPorts.portOf(id);
    return new BrokerEndpoint(
        id,
        runningLocalBrokers().contains(id),
        advertised.host(),
        boundPort.isPresent() && advertised.port().isPresent() ? advertised.port() : boundPort,
        kafkaPorts.extraBindings(id));
  }

  /** Returns the Kafka bootstrap address as {@code host:port}, if a listener is reachable. */
  public Optional<String> kafkaAddress() {
    return firstAddress(_ -> true);
  }

  /** Like {@link #kafkaAddress}, but considers only the listeners of this process. */
  public Optional<String> localKafkaAddress() {
    return firstAddress(endpoint -> kafkaPorts.portOf(endpoint.id()).isPresent());
  }

  private Optional<String> firstAddress(Predicate<BrokerEndpoint> isCandidate) {
    return endpoints().stream()
        .filter(BrokerEndpoint::isReachable)
        .filter(isCandidate)
        .map(BrokerEndpoint::address)
        .findFirst();
  }

  @Override
  public SortedMap<Integer, Long> metadataCommitIndexes() {
    SortedMap<Integer, Long> indexes = new TreeMap<>();
    for (int broker : network.groups().get(METADATA_GROUP).memberBrokerIds()) {
      ReplicaStatus status =
          network
              .broker(broker)
              .map(link -> link.status(METADATA_GROUP))
              .orElse(ReplicaStatus.ABSENT);
      indexes.merge(advertisedId(broker), status.commitIndex(), Math::max);
    }
    return indexes;
  }

  @Override
  public Optional<Leadership> metadataLeader() {
    return groups
        .apply(METADATA_GROUP)
        .leadership()
        .map(leader -> new Leadership(advertisedId(leader.brokerId()), leader.term()));
  }

  @Override
  public OptionalInt knownLeader(int group) {
    return groups.apply(group).leadership().stream()
        .mapToInt(leader -> advertisedId(leader.brokerId()))
        .findAny();
  }

  /**
   * Blocks until the Kafka listeners of all nodes are bound or a local one has failed, for at most
   * 25 seconds.
   */
  public void awaitPorts() {
    pollUntil(() -> kafkaPorts.isReadyOrFailed(runningLocalBrokers()), PORT_BIND_TIMEOUT);
    if (!kafkaPorts.boundPorts().isEmpty()) {
      pollUntil(this::areRemotePortsBound, REMOTE_PORT_TIMEOUT);
    }
  }

  /** Returns whether every node that reports its status has a Kafka listener for this cluster. */
  abstract boolean areRemotePortsBound();

  private static void pollUntil(BooleanSupplier condition, Duration timeout) {
    long startNanos = System.nanoTime();
    while (!condition.getAsBoolean()
        && System.nanoTime() - startNanos < timeout.toNanos()
        && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(PORT_POLL_INTERVAL.toNanos());
    }
  }

  /** Stops or starts a broker, on this node or another one. Fails with {@code BROKER_FAILED}. */
  public abstract void startOrStop(Broker broker, BrokerAction action);

  final boolean isInSyncLocally(Broker broker) {
    return broker.state() == BrokerState.RUNNING && laggingGroups(broker).isEmpty();
  }

  /**
   * Returns a local or remote broker's replica of a data group. Empty if the broker is local and
   * either is not running or has no such replica.
   */
  public abstract Optional<SegmentSource> replicaOf(Broker broker, int group);

  /**
   * Returns all local and remote replicas of a data group except the requester, as sources for a
   * repair.
   */
  List<SegmentSource> otherReplicas(int group, DataGroupStateMachine requester) {
    return members.dataGroup(group).replicas().stream()
        .flatMap(broker -> replicaOf(broker, group).stream())
        .filter(replica -> !replica.equals(requester.segmentSource()))
        .toList();
  }

  /**
   * Returns the offset ranges and sizes of the local replicas of a topic, or of all topics if the
   * id is empty.
   */
  public List<ReplicaLogInfo> localLogInfos(Optional<UUID> topicId) {
    List<ReplicaLogInfo> logInfos = new ArrayList<>();
    for (Broker broker : localBrokers) {
      for (DataGroupStateMachine stateMachine : broker.stateMachines()) {
        var configs =
            topicId.isPresent() ? stateMachine.configs(topicId.get()) : stateMachine.configs();
        for (PartitionId id : configs.keySet()) {
          stateMachine
              .reader()
              .logInfo(id.topicId(), id.partition())
              .ifPresent(logInfo ->
                  logInfos.add(ReplicaLogInfo.of(id.topicId(), id.partition(), logInfo)));
        }
      }
    }
    return logInfos;
  }

  /**
   * Fetches the offset ranges and sizes of the remote replicas of a topic, or of all topics if the
   * id is empty. Blocks while the nodes are queried in parallel.
   *
   * @return the offset ranges and sizes by node id; an unreachable node maps to an empty list
   */
  public abstract Map<Integer, List<ReplicaLogInfo>> remoteLogInfos(Optional<UUID> topicId);
}
