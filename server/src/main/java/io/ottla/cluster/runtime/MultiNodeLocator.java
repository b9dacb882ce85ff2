package io.ottla.cluster.runtime;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.listener.ServerAddress;
import io.ottla.cluster.membership.BrokerControl.BrokerAction;
import io.ottla.cluster.membership.BrokersStatus;
import io.ottla.cluster.membership.BrokersStatus.BrokerWord;
import io.ottla.cluster.membership.BrokersStatus.ClusterWord;
import io.ottla.cluster.membership.NodeAddress;
import io.ottla.cluster.membership.Nodes;
import io.ottla.cluster.membership.PartitionExtents.ReplicaExtent;
import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.Reassignment;
import io.ottla.cluster.placement.Topology;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.state.partition.DataGroupStateMachine;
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

/**
 * Locates brokers by their assignment in the {@link Topology}. Kafka clients see each node as one
 * broker. Thread-safe.
 */
final class MultiNodeLocator extends BrokerLocator {
  private final UUID clusterId;
  private final Nodes nodes;

  MultiNodeLocator(
      ClusterComponents components,
      IntFunction<ReplicationGroup> groups,
      ServerAddress own,
      Nodes nodes) {
    super(components, groups, own);
    this.nodes = nodes;
    this.clusterId = members.identity().clusterId();
  }

  @Override
  public boolean isHere(Broker broker) {
    return nodes.members().id() == nodeOf(broker.id());
  }

  @Override
  public int nodeOf(int broker) {
    return nodes.quorum().view().topology().home(new BrokerName(clusterId, broker)).node();
  }

  @Override
  public boolean isWhole(Broker broker) {
    return isHere(broker)
        ? isInSyncLocally(broker)
        : statusOf(broker).filter(BrokerWord::isWhole).isPresent();
  }

  @Override
  public int shownAs(int broker) {
    return nodeOf(broker);
  }

  @Override
  public List<Integer> runningHere() {
    return List.of(nodes.members().id());
  }

  @Override
  public List<BrokerEndpoint> endpoints() {
    Map<Integer, BrokersStatus> statuses = nodes.members().brokersWords();
    return nodes.members().ids().stream().map(node -> endpointOfNode(node, statuses)).toList();
  }

  @Override
  public BrokerEndpoint endpointOf(Broker broker) {
    return endpointOfNode(nodeOf(broker.id()), nodes.members().brokersWords());
  }

  @Override
  public OptionalInt controller() {
    return nodes.quorum().leadingNode();
  }

  @Override
  public String control(Broker broker, BrokerAction action) {
    return isHere(broker)
        ? lifeCycle.control(broker, action)
        : nodes.brokers().control(nodeOf(broker.id()), clusterId, broker.id(), action);
  }

  @Override
  public List<Broker> expectedHere() {
    Topology topology = nodes.quorum().view().topology();
    return members.brokers().stream()
        .filter(this::isHere)
        .filter(
            broker ->
                topology
                    .moveOf(new BrokerName(clusterId, broker.id()))
                    .filter(Reassignment::isHanding)
                    .isEmpty())
        .toList();
  }

  @Override
  public BrokerState stateOf(Broker broker) {
    if (isHere(broker)) {
      return broker.state();
    }
    if (statusOf(broker).filter(BrokerWord::runs).isPresent()) {
      return BrokerState.RUNNING;
    }
    boolean isNodeUp = nodes.members().addressOf(nodeOf(broker.id())).isPresent();
    return isNodeUp ? BrokerState.STOPPED : BrokerState.UNREACHABLE;
  }

  @Override
  public NodeAddress addressOf(Broker broker) {
    return isHere(broker)
        ? new NodeAddress(own.host(), own.port())
        : nodes
            .members()
            .addressOf(nodeOf(broker.id()))
            .orElseGet(() -> new NodeAddress(broker.identity().host(), broker.identity().port()));
  }

  @Override
  public Optional<SegmentSource> replicaOf(Broker broker, int group) {
    return isHere(broker)
        ? broker.store(group).map(DataGroupStateMachine::segmentSource)
        : Optional.of(nodes.brokers().replica(nodeOf(broker.id()), clusterId, group));
  }

  @Override
  public Map<Integer, List<ReplicaExtent>> heldElsewhere(Optional<UUID> topicId) {
    Map<Integer, List<ReplicaExtent>> held = new ConcurrentHashMap<>();
    try (ExecutorService each = Executors.newVirtualThreadPerTaskExecutor()) {
      members.brokers().stream()
          .filter(broker -> !isHere(broker))
          .map(broker -> nodeOf(broker.id()))
          .distinct()
          .forEach(
              node ->
                  each.execute(
                      () -> held.put(node, nodes.brokers().extents(node, clusterId, topicId))));
    }
    return held;
  }

  private Optional<BrokerWord> statusOf(Broker broker) {

    BrokerName name = new BrokerName(clusterId, broker.id());
    BrokerAssignment home = nodes.quorum().view().topology().home(name);
    return Optional.ofNullable(nodes.members().brokersWords().get(home.node()))
        .flatMap(status -> status.broker(name, home));
  }

  private BrokerEndpoint endpointOfNode(int node, Map<Integer, BrokersStatus> statuses) {
    return node == nodes.members().id()
        ? localEndpoint()
        : Optional.ofNullable(statuses.get(node))
            .flatMap(status -> status.cluster(clusterId))
            .flatMap(ClusterWord::kafka)
            .map(
                there -> new BrokerEndpoint(node, true, there.host(), OptionalInt.of(there.port())))
            .orElseGet(() -> new BrokerEndpoint(node, false, "", OptionalInt.empty()));
  }

  BrokerEndpoint localEndpoint() {
    return endpointHere(nodes.members().id(), 0);
  }
}
