package io.ottla.cluster.runtime;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.KafkaEndpoints;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.listener.AdvertisedAddress;
import io.ottla.cluster.listener.KafkaPorts;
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
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.state.partition.DataGroupStateMachine;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.SegmentSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/**
 * Knows where each broker of a cluster runs, and asks it there. In a deployment of one node, all
 * brokers run in this process. Otherwise, those do whose home is this node. Thread-safe.
 */
public final class BrokerLocator implements KafkaEndpoints {
  /** The longest wait for ports, which are opened within a tenth of a second. */
  private static final Duration OPENING_LIMIT = Duration.ofSeconds(2);

  private final Cluster cluster;
  private final UUID clusterId;
  private final List<Broker> here;
  private final ClusterNetwork network;
  private final Optional<Nodes> nodes;
  private final ServerAddress own;
  private final KafkaPorts kafkaPorts;

  /**
   * Creates the places of a cluster's brokers.
   *
   * @param nodes the nodes over which the brokers are spread; empty if all are in this process
   * @param own where clients reach this process
   * @param kafkaPort the choice of ports for Kafka's clients, as {@link KafkaPorts} has it
   */
  BrokerLocator(
      Cluster cluster,
      List<Broker> here,
      ClusterNetwork network,
      Optional<Nodes> nodes,
      ServerAddress own,
      int kafkaPort) {
    this.cluster = cluster;
    this.clusterId = cluster.id();
    this.network = network;
    this.nodes = nodes;
    this.own = own;
    this.kafkaPorts = new KafkaPorts(own.kafka(), kafkaPort);
    this.here = here;
  }

  /** Returns the brokers that run in this process. */
  public List<Broker> here() {
    return here;
  }

  /**
   * Returns the brokers that should run in this process. One that is being handed over should not.
   */
  public List<Broker> expectedHere() {
    Topology topology = nodes.map(all -> all.view().topology()).orElse(Topology.FOUNDED);
    return cluster.brokers().stream()
        .filter(this::isHere)
        .filter(
            broker ->
                topology
                    .moveOf(new BrokerName(clusterId, broker.id()))
                    .filter(Reassignment::isHanding)
                    .isEmpty())
        .toList();
  }

  /** Returns which failures the cluster survives with its brokers in these places, for a person. */
  public String durability() {
    boolean maySpareOne = ClusterLayout.toleratedFailures(cluster.brokers().size()) > 0;
    if (here.size() < cluster.brokers().size()) {
      return maySpareOne
          ? "survives the loss of one node with its disk"
          : "survives a crash of a process, and stops while one node is away";
    }
    long directories =
        cluster.brokers().stream().map(broker -> broker.directory().getParent()).distinct().count();
    return maySpareOne && directories == cluster.brokers().size()
        ? "survives a crash of the process or the loss of one data directory,"
            + " not the loss of the machine"
        : "survives a crash of the process, not the loss of the disk";
  }

  /** Returns whether a broker runs in this process. */
  public boolean isHere(Broker broker) {
    return nodes.isEmpty() || nodes.get().id() == nodeOf(broker.id());
  }

  /** Returns the node that is a broker's home; 1 in a process that is alone. */
  public int nodeOf(int broker) {
    return nodes
        .map(all -> all.view().topology().home(new BrokerName(clusterId, broker)).node())
        .orElse(1);
  }

  private Optional<BrokerWord> wordOf(Broker broker) {
    Nodes all = nodes.orElseThrow();
    BrokerName name = new BrokerName(clusterId, broker.id());
    BrokerAssignment home = all.view().topology().home(name);
    return Optional.ofNullable(all.brokersWords().get(home.node()))
        .flatMap(word -> word.broker(name, home));
  }

  /** Returns whether a broker runs and has everything, wherever it is. */
  public boolean isWhole(Broker broker) {
    return isHere(broker)
        ? broker.state() == BrokerState.RUNNING && catchingUp(broker).isEmpty()
        : wordOf(broker).filter(BrokerWord::isWhole).isPresent();
  }

  /** Returns the state of a broker, wherever it runs. */
  public BrokerState stateOf(Broker broker) {
    if (isHere(broker)) {
      return broker.state();
    }
    if (wordOf(broker).filter(BrokerWord::runs).isPresent()) {
      return BrokerState.RUNNING;
    }
    boolean isNodeUp = nodes.flatMap(all -> all.addressOf(nodeOf(broker.id()))).isPresent();
    return isNodeUp ? BrokerState.STOPPED : BrokerState.UNREACHABLE;
  }

  /**
   * Returns the groups of which a broker does not have everything yet. Until it does, the loss of
   * another broker may stop them.
   */
  public List<Integer> catchingUp(Broker broker) {
    int id = broker.id();
    return network.groups().stream()
        .filter(group -> group.memberBrokerIds().contains(id))
        .map(GroupSpec::number)
        .filter(group -> network.broker(id).filter(link -> isWhole(link.status(group))).isEmpty())
        .toList();
  }

  private static boolean isWhole(ReplicaStatus status) {
    return status.running() && status.upToDate();
  }

  /** Returns the address at which clients reach a broker now. */
  public NodeAddress addressOf(Broker broker) {
    return isHere(broker)
        ? new NodeAddress(own.host(), own.port())
        : nodes
            .flatMap(all -> all.addressOf(nodeOf(broker.id())))
            .orElseGet(() -> new NodeAddress(broker.identity().host(), broker.identity().port()));
  }

  @Override
  public KafkaPorts ports() {
    return kafkaPorts;
  }

  @Override
  public int shownAs(int broker) {
    return nodes.isPresent() || kafkaPorts.isOneForAll(cluster.brokers().size())
        ? nodeOf(broker)
        : broker;
  }

  @Override
  public List<Integer> runningHere() {
    if (nodes.isPresent()) {
      return List.of(nodes.get().id());
    }
    return here.stream()
        .filter(broker -> broker.state() == BrokerState.RUNNING)
        .map(broker -> shownAs(broker.id()))
        .distinct()
        .toList();
  }

  /** Returns the ids of the brokers of other nodes that are known to run and to have everything. */
  Set<Integer> wholeElsewhere() {
    return cluster.brokers().stream()
        .filter(broker -> !isHere(broker) && catchingUp(broker).isEmpty())
        .map(Broker::id)
        .collect(Collectors.toSet());
  }

  @Override
  public List<BrokerEndpoint> endpoints() {
    if (nodes.isPresent()) {
      Map<Integer, BrokersStatus> words = nodes.get().brokersWords();
      return nodes.get().ids().stream().map(node -> endpointOfNode(node, words)).toList();
    }
    return cluster.brokers().stream().map(this::endpointOf).distinct().toList();
  }

  /** Returns a broker as Kafka's clients find it. */
  public BrokerEndpoint endpointOf(Broker broker) {
    int id = shownAs(broker.id());
    return nodes
        .map(all -> endpointOfNode(id, all.brokersWords()))
        .orElseGet(() -> endpointHere(id));
  }

  BrokerEndpoint endpointHere(int id) {
    AdvertisedAddress told = kafkaPorts.advertised(nodes.isPresent() ? 0 : id - 1);
    OptionalInt open = kafkaPorts.portOf(id);
    return new BrokerEndpoint(
        id,
        runningHere().contains(id),
        told.host(),
        open.isPresent() && told.port().isPresent() ? told.port() : open);
  }

  private BrokerEndpoint endpointOfNode(int node, Map<Integer, BrokersStatus> words) {
    return node == nodes.orElseThrow().id()
        ? endpointHere(node)
        : Optional.ofNullable(words.get(node))
            .flatMap(word -> word.cluster(clusterId))
            .flatMap(ClusterWord::kafka)
            .map(
                there -> new BrokerEndpoint(node, true, there.host(), OptionalInt.of(there.port())))
            .orElseGet(() -> new BrokerEndpoint(node, false, "", OptionalInt.empty()));
  }

  /**
   * Returns where Kafka's clients connect first, as {@code host:port}, or else a clause that says
   * why they cannot. Empty if there are no ports for them.
   */
  public Optional<String> kafkaAddress() {
    return kafkaPorts
        .trouble()
        .or(
            () ->
                endpoints().stream()
                    .filter(BrokerEndpoint::isReachable)
                    .map(BrokerEndpoint::address)
                    .findFirst());
  }

  @Override
  public OptionalInt knownLeader(int group) {
    return cluster.group(group).leadership().stream()
        .mapToInt(leader -> shownAs(leader.brokerId()))
        .findAny();
  }

  @Override
  public OptionalInt controller() {
    return nodes.map(Nodes::leadingNode).orElseGet(() -> knownLeader(0));
  }

  /** Waits until Kafka's clients can connect to the brokers here, or until it is known why not. */
  public void awaitPorts() {
    kafkaPorts.await(runningHere(), OPENING_LIMIT);
  }

  /** Stops or starts a broker of another node. Returns why that failed; empty if it is done. */
  String controlElsewhere(Broker broker, BrokerAction action) {
    return nodes
        .orElseThrow()
        .brokers()
        .control(nodeOf(broker.id()), clusterId, broker.id(), action);
  }

  /**
   * Returns a broker's replica of a data group, wherever it is. Empty if the broker belongs to this
   * process, and does not run or has no such replica.
   */
  public Optional<SegmentSource> replicaOf(Broker broker, int group) {
    return isHere(broker)
        ? broker.store(group).map(DataGroupStateMachine::segmentSource)
        : Optional.of(nodes.orElseThrow().brokers().replica(nodeOf(broker.id()), clusterId, group));
  }

  /** Returns the other replicas of a data group, wherever they are. Used for repairs. */
  List<SegmentSource> besides(int group, DataGroupStateMachine asking) {
    return cluster.dataGroup(group).replicas().stream()
        .flatMap(broker -> replicaOf(broker, group).stream())
        .filter(replica -> !replica.equals(asking.segmentSource()))
        .toList();
  }

  /** Returns what the brokers of this process hold of a topic, or of all topics. */
  List<ReplicaExtent> heldHere(Optional<UUID> topicId) {
    List<ReplicaExtent> held = new ArrayList<>();
    for (Broker broker : here) {
      for (DataGroupStateMachine store : broker.stores()) {
        for (PartitionId id : store.configs().keySet()) {
          if (topicId.isEmpty() || topicId.get().equals(id.topicId())) {
            store
                .reader()
                .extent(id.topicId(), id.partition())
                .ifPresent(
                    extent -> held.add(ReplicaExtent.of(id.topicId(), id.partition(), extent)));
          }
        }
      }
    }
    return held;
  }

  /**
   * Returns what the brokers of other nodes hold of a topic, or of all topics, by node. Nodes that
   * do not answer are left out.
   */
  public Map<Integer, List<ReplicaExtent>> heldElsewhere(Optional<UUID> topicId) {
    Map<Integer, List<ReplicaExtent>> held = new ConcurrentHashMap<>();
    if (nodes.isPresent()) {
      Nodes all = nodes.get();
      try (ExecutorService each = Executors.newVirtualThreadPerTaskExecutor()) {
        cluster.brokers().stream()
            .filter(broker -> !isHere(broker))
            .map(broker -> nodeOf(broker.id()))
            .distinct()
            .forEach(
                node ->
                    each.execute(
                        () -> held.put(node, all.brokers().extents(node, clusterId, topicId))));
      }
    }
    return held;
  }
}
