package io.ottla.cluster.runtime;

import io.ottla.cluster.api.BrokerEndpoint;
import io.ottla.cluster.api.KafkaEndpoints;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.listener.AdvertisedAddress;
import io.ottla.cluster.listener.KafkaPorts;
import io.ottla.cluster.listener.ServerAddress;
import io.ottla.cluster.membership.BrokerControl.BrokerAction;
import io.ottla.cluster.membership.NodeAddress;
import io.ottla.cluster.membership.PartitionExtents.ReplicaExtent;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicationGroup;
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
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/**
 * Knows where each broker of a cluster runs, and asks it there. In a deployment of one node, all
 * brokers run in this process. Otherwise, those do whose home is this node. Thread-safe.
 */
public abstract class BrokerLocator implements KafkaEndpoints {
  /** The longest wait for ports, which are opened within a tenth of a second. */
  private static final Duration OPENING_LIMIT = Duration.ofSeconds(2);

  final ClusterMembers members;
  final BrokerLifeCycle lifeCycle;
  final ServerAddress own;
  private final List<Broker> here;
  private final ClusterNetwork network;
  private final IntFunction<ReplicationGroup> groups;
  private final KafkaPorts kafkaPorts;

  /**
   * Creates a locator.
   *
   * @param groups returns a group by its number, wherever its leader is
   * @param own the address at which clients reach this process
   */
  BrokerLocator(
      ClusterComponents components, IntFunction<ReplicationGroup> groups, ServerAddress own) {
    this.members = components.members();
    this.lifeCycle = components.lifeCycle();
    this.here = lifeCycle.brokers();
    this.network = components.network();
    this.groups = groups;
    this.own = own;
    this.kafkaPorts = new KafkaPorts(own.kafka(), components.directories().kafkaPort());
  }

  /** Returns the brokers that run in this process. */
  public List<Broker> here() {
    return here;
  }

  /**
   * Returns the brokers that should run in this process. One that is being handed over should not.
   */
  public abstract List<Broker> expectedHere();

  /** Returns which failures the cluster survives with its brokers in these places, for a person. */
  public String durability() {
    boolean maySpareOne = ClusterLayout.toleratedFailures(members.brokers().size()) > 0;
    if (here.size() < members.brokers().size()) {
      return maySpareOne
          ? "survives the loss of one node with its disk"
          : "survives a crash of a process, and stops while one node is away";
    }
    long directories =
        members.brokers().stream().map(broker -> broker.directory().getParent()).distinct().count();
    return maySpareOne && directories == members.brokers().size()
        ? "survives a crash of the process or the loss of one data directory,"
            + " not the loss of the machine"
        : "survives a crash of the process, not the loss of the disk";
  }

  /** Returns whether a broker runs in this process. */
  public abstract boolean isHere(Broker broker);

  /** Returns the node that is a broker's home; 1 in a process that is alone. */
  public abstract int nodeOf(int broker);

  /** Returns whether a broker runs and has everything, wherever it is. */
  public abstract boolean isWhole(Broker broker);

  /** Returns the state of a broker, wherever it runs. */
  public abstract BrokerState stateOf(Broker broker);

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
  public abstract NodeAddress addressOf(Broker broker);

  @Override
  public KafkaPorts ports() {
    return kafkaPorts;
  }

  /** Returns the ids of the brokers of other nodes that are known to run and to have everything. */
  Set<Integer> wholeElsewhere() {
    return members.brokers().stream()
        .filter(broker -> !isHere(broker) && catchingUp(broker).isEmpty())
        .map(Broker::id)
        .collect(Collectors.toSet());
  }

  /** Returns a broker as Kafka's clients find it. */
  public abstract BrokerEndpoint endpointOf(Broker broker);

  /** Returns the endpoint of a local listener, given its index among those of this process. */
  BrokerEndpoint endpointHere(int id, int index) {
    AdvertisedAddress told = kafkaPorts.advertised(index);
    OptionalInt open = kafkaPorts.portOf(id);
    return new BrokerEndpoint(
        id,
        runningHere().contains(id),
        told.host(),
        open.isPresent() && told.port().isPresent() ? told.port() : open);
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
    return groups.apply(group).leadership().stream()
        .mapToInt(leader -> shownAs(leader.brokerId()))
        .findAny();
  }

  /** Waits until Kafka's clients can connect to the brokers here, or until it is known why not. */
  public void awaitPorts() {
    kafkaPorts.await(runningHere(), OPENING_LIMIT);
  }

  /**
   * Stops or starts a broker, on this node or another one.
   *
   * @return the error message; empty on success
   */
  public abstract String control(Broker broker, BrokerAction action);

  final boolean isInSyncLocally(Broker broker) {
    return broker.state() == BrokerState.RUNNING && catchingUp(broker).isEmpty();
  }

  /**
   * Returns a broker's replica of a data group, wherever it is. Empty if the broker belongs to this
   * process, and does not run or has no such replica.
   */
  public abstract Optional<SegmentSource> replicaOf(Broker broker, int group);

  /** Returns the other replicas of a data group, wherever they are. Used for repairs. */
  List<SegmentSource> besides(int group, DataGroupStateMachine asking) {
    return members.dataGroup(group).replicas().stream()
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
  public abstract Map<Integer, List<ReplicaExtent>> heldElsewhere(Optional<UUID> topicId);
}
