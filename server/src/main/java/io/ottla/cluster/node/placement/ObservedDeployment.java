package io.ottla.cluster.node.placement;

import io.ottla.cluster.directory.layout.ClusterLayout;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The topology, and the state of its nodes and brokers as the controller observes it. Immutable.
 */
public final class ObservedDeployment {
  private final Topology topology;
  private final SortedMap<Integer, ObservedNode> nodes;
  private final Map<BrokerName, ObservedBroker> brokers;
  private final Map<Integer, List<BrokerName>> brokersByNode = new HashMap<>();

  /** Classifies a node by its responses to the controller. */
  public enum Liveness {
    UP,
    /** Reachable, but does not apply the controller's changes, for example on a full disk. */
    STALE,
    /** Briefly unreachable, for example during a restart. */
    SUSPECT,
    /** Unreachable for long enough that its reassignments are cancelled. */
    DOWN,
    /** Unreachable for long enough that its brokers are rebuilt on other nodes. */
    LOST
  }

  /** Classifies a broker or voter on its assigned node, from best to worst. */
  public enum Health {
    /** All replicas are running and in sync. */
    IN_SYNC,
    /** All replicas are running, but some are behind or have no leader. */
    LAGGING,
    /** Stopped, starting, unreachable, or still rebuilding a replica. */
    UNAVAILABLE,
    /** Stopped by an error or by a resource shortage. */
    FAILED
  }

  /** The state of a node. */
  public record ObservedNode(Liveness liveness, NodeCapacity capacity) {}

  /** The state of a broker, as reported by its assigned node. */
  public record ObservedBroker(Health health, long sizeBytes) {}

  /**
   * Creates an observation.
   *
   * @param nodes all nodes except removed ones, by node id
   * @param brokers all brokers, including the voters of the controller quorum
   */
  public ObservedDeployment(
      Topology topology,
      Map<Integer, ObservedNode> nodes,
      Map<BrokerName, ObservedBroker> brokers) {
    this.topology = topology;
    this.nodes = new TreeMap<>(nodes);
    this.brokers = brokers;
    nodes.keySet().forEach(node -> brokersByNode.put(node, new ArrayList<>()));
    for (BrokerName name : brokers.keySet()) {
      if (!name.isVoter()) {
        brokersOn(topology.reassignmentOf(name).map(Reassignment::to).orElse(nodeOf(name)))
            .add(name);
      }
    }
  }

  Topology topology() {
    return topology;
  }

  /** Returns the node ids in ascending order. */
  Set<Integer> nodes() {
    return nodes.keySet();
  }

  /** Returns all brokers and voters. */
  Set<BrokerName> brokers() {
    return brokers.keySet();
  }

  /** Returns the brokers that a node will have once all ongoing reassignments have finished. */
  List<BrokerName> brokersOn(int node) {
    return brokersByNode.get(node);
  }

  int nodeOf(BrokerName name) {
    return topology.assignment(name).node();
  }

  NodeCapacity capacity(int node) {
    return nodes.get(node).capacity();
  }

  boolean isUp(int node) {
    return nodes.get(node).liveness() == Liveness.UP;
  }

  boolean isStale(int node) {
    return nodes.get(node).liveness() == Liveness.STALE;
  }

  boolean isReachable(int node) {
    return isUp(node) || isStale(node);
  }

  /** Returns whether a node is down or lost. */
  boolean isDown(int node) {
    return nodes.get(node).liveness() == Liveness.DOWN || isLost(node);
  }

  /** Returns whether a node is lost, by timeout or by an operator's order. */
  boolean isLost(int node) {
    return nodes.get(node).liveness() == Liveness.LOST
        || (topology.lost().contains(node) && !isReachable(node));
  }

  boolean isDraining(int node) {
    return topology.draining().contains(node);
  }

  Health health(BrokerName name) {
    return brokers.get(name).health();
  }

  boolean isInSync(BrokerName name) {
    return health(name) == Health.IN_SYNC;
  }

  boolean arePeersInSync(BrokerName name) {
    return peers(name).stream().allMatch(this::isInSync);
  }

  /** Returns the other two brokers of a broker's cell, or the other two voters. */
  List<BrokerName> peers(BrokerName name) {
    return ClusterLayout.cellMembers(name.broker()).stream()
        .filter(other -> other != name.broker())
        .map(other -> new BrokerName(name.cluster(), other))
        .toList();
  }

  /**
   * Estimates a broker's size as the largest in its cell, whose brokers have the same data. A lost
   * broker cannot report its own size.
   */
  long estimateBytes(BrokerName name) {
    return peers(name).stream()
        .mapToLong(other -> brokers.get(other).sizeBytes())
        .reduce(brokers.get(name).sizeBytes(), Math::max);
  }

  double meanBytes() {
    return brokers.values().stream().mapToLong(ObservedBroker::sizeBytes).average().orElse(0);
  }
}
