package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.node.membership.BrokerControl.BrokerAction;
import io.ottla.cluster.node.membership.BrokersStatus;
import io.ottla.cluster.node.membership.BrokersStatus.ClusterStatus;
import io.ottla.cluster.node.membership.BrokersStatus.LocalBrokerStatus;
import io.ottla.cluster.node.membership.NodeAddress;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.node.membership.ReplicaLogInfoSource.ReplicaLogInfo;
import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Reassignment;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.serving.listener.ServerAddress;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.partition.SegmentSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Locates brokers by their assignment in the {@link Topology}. Kafka clients see each node as one
 * broker. Thread-safe.
 */
final class MultiNodeLocator extends BrokerLocator {
  private final UUID clusterId;
  private final Nodes nodes;
  private final ListedNodes listedNodes = new ListedNodes();

  MultiNodeLocator(
      ClusterComponents components,
      IntFunction<ReplicationGroup> groups,
      ServerAddress localAddress,
      Nodes nodes) {
    super(components, groups, localAddress, /* isMultiNode= */ true);
    this.nodes = nodes;
    this.clusterId = members.identity().clusterId();
  }

  @Override
  public boolean isLocal(Broker broker) {
    return nodes.members().id() == nodeOf(broker.id());
  }

  @Override
  public int nodeOf(int broker) {
    return nodes.quorum().view().topology().assignment(new BrokerName(clusterId, broker)).node();
  }

  @Override
  public boolean isInSync(Broker broker) {
    return isLocal(broker)
        ? isInSyncLocally(broker)
        : statusOf(broker).filter(LocalBrokerStatus::isInSync).isPresent();
  }

  /** Also requires recent contact with a leader, if the replica is local. */
  @Override
  boolean isReplicaInSync(Broker broker, int group) {
    return super.isReplicaInSync(broker, group)
        && broker.raft().map(raft -> raft.isCaughtUp(group)).orElse(true);
  }

  @Override
  public int advertisedId(int broker) {
    return nodeOf(broker);
  }

  @Override
  public List<Integer> runningLocalBrokers() {
    return List.of(nodes.members().id());
  }

  @Override
  public List<BrokerEndpoint> endpoints() {
    Map<Integer, BrokersStatus> statuses = nodes.members().brokerStatuses();
    return nodes.members().ids().stream().map(node -> endpointOfNode(node, statuses)).toList();
  }

  @Override
  public synchronized List<BrokerEndpoint> listedEndpoints() {
    boolean reachesMajority = 2 * nodes.members().brokerStatuses().size() > nodes.members().count();
    return listedNodes.update(endpoints(), reachesMajority, System.nanoTime());
  }

  @Override
  public boolean isIsolated() {
    return nodes.quorum().freshness().isIsolated()
        || (IntStream.rangeClosed(1, members.dataGroups().size())
                .allMatch(group -> knownLeader(group).isEmpty())
            && 2 * nodes.members().brokerStatuses().size() <= nodes.members().count());
  }

  @Override
  public boolean hasStaleView() {
    return nodes.quorum().freshness().staleReason().isPresent()
        || reasonLeaderMayBeElsewhere().isPresent();
  }

  @Override
  public Optional<String> reasonLeaderMayBeElsewhere() {
    return network.groups().stream()
        .flatMap(group ->
            group.memberBrokerIds().stream()
                .map(this::nodeOf)
                .filter(node ->
                    nodes.members().cannotCall(node) && leaderNode(group.number()).isEmpty()))
        .findFirst()
        .map(node ->
            "a group has no reachable leader, and this node cannot connect to node "
                + node
                + ", which is running and may be its leader");
  }

  @Override
  public BrokerEndpoint endpointOf(Broker broker) {
    return endpointOfNode(nodeOf(broker.id()), nodes.members().brokerStatuses());
  }

  @Override
  boolean areRemotePortsBound() {
    Map<Integer, BrokersStatus> statuses = nodes.members().brokerStatuses();
    return statuses.keySet().stream()
        .allMatch(node -> endpointOfNode(node, statuses).isReachable());
  }

  @Override
  public OptionalInt controller() {
    return nodes.quorum().controllerId();
  }

  @Override
  public void startOrStop(Broker broker, BrokerAction action) {
    if (isLocal(broker)) {
      lifecycle.startOrStop(broker, action);
    } else {
      nodes.remoteBrokers().startOrStop(nodeOf(broker.id()), clusterId, broker.id(), action);
    }
  }

  @Override
  public List<Broker> expectedLocalBrokers() {
    Topology topology = nodes.quorum().view().topology();
    return members.brokers().stream()
        .filter(this::isLocal)
        .filter(broker ->
            topology
                .reassignmentOf(new BrokerName(clusterId, broker.id()))
                .filter(Reassignment::isHandingOver)
                .isEmpty())
        .filter(broker -> !isRebuildingForUnreachableNode(topology, broker))
        .toList();
  }

  private boolean isRebuildingForUnreachableNode(Topology topology, Broker broker) {
    return topology
        .rebuildOf(new BrokerName(clusterId, broker.id()))
        .filter(rebuild -> nodes.members().addressOf(rebuild.previous().node()).isEmpty())
        .isPresent();
  }

  @Override
  public BrokerState stateOf(Broker broker) {
    if (isLocal(broker)) {
      return broker.state();
    }
    if (statusOf(broker).filter(LocalBrokerStatus::isRunning).isPresent()) {
      return BrokerState.RUNNING;
    }
    boolean isNodeUp = nodes.members().addressOf(nodeOf(broker.id())).isPresent();
    return isNodeUp ? BrokerState.STOPPED : BrokerState.UNREACHABLE;
  }

  /** Excludes a broker that is on standby, or is still rebuilding a replica. */
  @Override
  public boolean countsTowardsQuorum(Broker broker) {
    Topology topology = nodes.quorum().view().topology();
    return super.countsTowardsQuorum(broker)
        && topology.rebuildOf(new BrokerName(clusterId, broker.id())).isEmpty()
        && statusOf(broker).filter(LocalBrokerStatus::hasAllReplicas).isPresent();
  }

  @Override
  public NodeAddress addressOf(Broker broker) {
    return isLocal(broker)
        ? new NodeAddress(localAddress.host(), localAddress.port())
        : nodes
            .members()
            .addressOf(nodeOf(broker.id()))
            .orElseGet(() -> new NodeAddress(broker.identity().host(), broker.identity().port()));
  }

  @Override
  public Optional<SegmentSource> replicaOf(Broker broker, int group) {
    return isLocal(broker)
        ? broker.stateMachine(group).map(DataGroupStateMachine::segmentSource)
        : Optional.of(nodes.remoteBrokers().replica(nodeOf(broker.id()), clusterId, group));
  }

  @Override
  public Map<Integer, List<ReplicaLogInfo>> remoteLogInfos(Optional<UUID> topicId) {
    Map<Integer, List<ReplicaLogInfo>> logInfos = new ConcurrentHashMap<>();
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      members.brokers().stream()
          .filter(broker -> !isLocal(broker))
          .map(broker -> nodeOf(broker.id()))
          .distinct()
          .forEach(node ->
              executor.execute(() ->
                  logInfos.put(node, nodes.remoteBrokers().logInfos(node, clusterId, topicId))));
    }
    return logInfos;
  }

  private Optional<LocalBrokerStatus> statusOf(Broker broker) {

    BrokerName name = new BrokerName(clusterId, broker.id());
    BrokerAssignment assignment = nodes.quorum().view().topology().assignment(name);
    return Optional.ofNullable(nodes.members().brokerStatuses().get(assignment.node()))
        .flatMap(status -> status.broker(name, assignment));
  }

  private BrokerEndpoint endpointOfNode(int node, Map<Integer, BrokersStatus> statuses) {
    return node == nodes.members().id()
        ? localEndpoint()
        : Optional.ofNullable(statuses.get(node))
            .flatMap(status -> status.cluster(clusterId))
            .flatMap(status -> reportedEndpoint(node, status))
            .orElseGet(() -> BrokerEndpoint.unreachable(node));
  }

  private static Optional<BrokerEndpoint> reportedEndpoint(int node, ClusterStatus status) {
    return status
        .kafkaAddress()
        .map(address ->
            new BrokerEndpoint(
                node,
                true,
                address.host(),
                OptionalInt.of(address.port()),
                status.extraBindings()));
  }

  BrokerEndpoint localEndpoint() {
    return localEndpoint(nodes.members().id(), 0);
  }
}
