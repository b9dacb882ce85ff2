package io.ottla.cluster.placement;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.placement.TopologyCommand.BeginReassignment;
import io.ottla.cluster.placement.TopologyCommand.CancelReassignment;
import io.ottla.cluster.placement.TopologyCommand.RebuildBroker;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Chooses nodes for brokers, based on a snapshot of the deployment. Immutable. The rules, in order
 * of priority:
 *
 * <ol>
 *   <li>The brokers of a cell are on three different nodes. A broker is reassigned only while the
 *       other two are in sync.
 *   <li>A node receives no broker that would fill its disk beyond 80% or exceed its memory.
 *   <li>Brokers are moved off nodes that are lost, are draining, or have a disk more than 85% full.
 *   <li>A cell spans as many zones as possible.
 *   <li>All nodes carry about the same weight. A broker weighs 1 plus its size relative to the
 *       mean.
 * </ol>
 *
 * <p>A node is involved in one reassignment at a time. Each balancing reassignment lowers the sum
 * of the squared node weights, so balancing terminates.
 */
public final class Placement {
  private static final double EVACUATION_DISK_USAGE = 0.85;
  private static final double MAX_TARGET_DISK_USAGE = 0.80;

  /**
   * Sizes far below this barely affect the weight, so small clusters are balanced by broker count.
   */
  private static final double SIZE_DAMPING_BYTES = 1 << 30;

  /** Hysteresis for balancing, so that data growth cannot move a broker back and forth. */
  private static final double MIN_WEIGHT_GAIN = 0.25;

  private final Topology topology;
  private final SortedMap<Integer, ObservedNode> nodes;
  private final Map<BrokerName, ObservedBroker> brokers;
  private final double meanBytes;

  /** The brokers that each node will have once all ongoing reassignments have finished. */
  private final Map<Integer, List<BrokerName>> brokersByNode = new HashMap<>();

  /** Classifies a node by how long it has been unreachable. */
  public enum Liveness {
    UP,
    /** Briefly unreachable, for example during a restart. */
    SUSPECT,
    /** Unreachable for long enough that its reassignments are cancelled. */
    DOWN,
    /** Unreachable for long enough that its brokers are rebuilt on other nodes. */
    LOST
  }

  /** The state of a node, as observed by the controller. */
  public record ObservedNode(Liveness liveness, NodeCapacity capacity) {}

  /**
   * The state of a broker, as reported by its node.
   *
   * @param isInSync whether the broker is running on its assigned node with all replicas in sync
   */
  public record ObservedBroker(boolean isInSync, long sizeBytes) {}

  /**
   * Creates a placement for the observed state.
   *
   * @param nodes all nodes except removed ones, by node id
   * @param brokers all brokers, including the voters of the controller quorum
   */
  public Placement(
      Topology topology,
      Map<Integer, ObservedNode> nodes,
      Map<BrokerName, ObservedBroker> brokers) {
    this.topology = topology;
    this.nodes = new TreeMap<>(nodes);
    this.brokers = brokers;
    this.meanBytes =
        brokers.values().stream().mapToLong(ObservedBroker::sizeBytes).average().orElse(0);
    nodes.keySet().forEach(node -> brokersByNode.put(node, new ArrayList<>()));
    for (BrokerName name : brokers.keySet()) {
      if (!isVoter(name)) {
        brokersByNode
            .get(
                topology
                    .reassignmentOf(name)
                    .map(Reassignment::to)
                    .orElse(topology.assignment(name).node()))
            .add(name);
      }
    }
  }

  /**
   * Chooses a node for each broker of a new cluster. Returns empty if too few nodes have enough
   * memory.
   */
  public Optional<List<Integer>> placeNewCluster(int cells) {
    List<Integer> chosen = new ArrayList<>();
    for (int i = 0; i < cells; i++) {
      List<Integer> cell = new ArrayList<>();
      while (cell.size() < ClusterLayout.CELL_BROKERS) {
        Optional<Integer> best =
            nodes.keySet().stream()
                .filter(node -> !cell.contains(node) && !topology.draining().contains(node))
                .filter(
                    node ->
                        !isUp(node)
                            || brokersByNode.get(node).size() + Collections.frequency(chosen, node)
                                < capacity(node).maxBrokersForState())
                .min(
                    Comparator.comparing((Integer node) -> !isUp(node))
                        .thenComparing(
                            node -> capacity(node).diskUsageWith(0) > EVACUATION_DISK_USAGE)
                        .thenComparing(node -> hasZoneOverlap(node, cell))
                        .thenComparingDouble(
                            node -> weight(node) + Collections.frequency(chosen, node)));
        if (best.isEmpty()) {
          return Optional.empty();
        }
        cell.add(best.get());
      }
      cell.stream().sorted().forEach(chosen::add);
    }
    return Optional.of(chosen);
  }

  /** Returns the reason why the split cannot start now, or empty if it can. */
  public Optional<String> validateSplit(TopologyCommand.BeginSplit split) {
    for (int node : nodes.keySet()) {
      List<BrokerName> parents =
          brokersByNode.get(node).stream()
              .filter(name -> name.cluster().equals(split.cluster()))
              .toList();
      int brokersAfterSplit =
          brokersByNode.get(node).size() + parents.size() * (split.brokers() / split.parents() - 1);
      if (!parents.stream().allMatch(name -> brokers.get(name).isInSync())) {
        return Optional.of(
            "all brokers must be running and in sync, but one on node %d is not".formatted(node));
      }
      if (!parents.isEmpty() && brokersAfterSplit > capacity(node).maxBrokers()) {
        return Optional.of(
            ("node %d would have %d brokers, but has memory for only %d: add nodes, split in"
                    + " smaller steps, or increase --memory")
                .formatted(node, brokersAfterSplit, capacity(node).maxBrokers()));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns whether every new broker that is not bootstrapped yet could instead be rebuilt from the
   * rest of its cell.
   */
  public boolean canRebuildPendingBrokers(Split split) {
    return split.pendingBrokers().stream()
        .allMatch(broker -> areCellPeersInSync(new BrokerName(split.cluster(), broker)));
  }

  /** Returns the next topology change, or empty if none is needed or currently possible. */
  public Optional<TopologyCommand> nextCommand() {
    Optional<TopologyCommand> cancellation =
        topology.reassignments().stream()
            .filter(this::shouldCancel)
            .findFirst()
            .map(reassignment -> new CancelReassignment(reassignment.id()));
    if (cancellation.isPresent() || nodes.size() <= ClusterLayout.CELL_BROKERS) {
      return cancellation;
    }
    return brokers.keySet().stream()
        .filter(this::canReassign)
        .flatMap(
            name ->
                nodes.keySet().stream()
                    .filter(to -> canHost(to, name))
                    .map(to -> evaluate(name, to)))
        .filter(Candidate::isWorthwhile)
        .filter(candidate -> candidate.isRequired() || existingStateFits(candidate))
        .max(Candidate.BY_BENEFIT)
        .map(this::toCommand);
  }

  /**
   * Returns whether to cancel a reassignment. In particular, a broker that is stopped for the
   * handover must restart immediately if its cell needs it.
   */
  private boolean shouldCancel(Reassignment reassignment) {
    return isDown(reassignment.from())
        || isDown(reassignment.to())
        || topology.draining().contains(reassignment.to())
        || (reassignment.isHandingOver() && !areCellPeersInSync(reassignment.name()));
  }

  private boolean existingStateFits(Candidate candidate) {
    int node = candidate.to();
    return isVoter(candidate.name())
        || brokersByNode.get(node).size() < capacity(node).maxBrokersForState();
  }

  private TopologyCommand toCommand(Candidate candidate) {
    BrokerName name = candidate.name();
    return requiresRebuild(name)
        ? new RebuildBroker(name, candidate.to(), topology.cellAssignments(name))
        : new BeginReassignment(name, candidate.to(), topology.cellAssignments(name));
  }

  /**
   * Returns whether the broker is rebuilt on the target node instead of copied. A voter has almost
   * no data, so it is always rebuilt.
   */
  private boolean requiresRebuild(BrokerName name) {
    int from = topology.assignment(name).node();
    return isVoter(name)
        || nodes.get(from).liveness() == Liveness.LOST
        || (isDown(from) && topology.draining().contains(from));
  }

  private boolean canReassign(BrokerName name) {
    return topology.reassignments().stream()
            .noneMatch(reassignment -> reassignment.name().isInSameCell(name))
        && topology.splitOf(name.cluster()).isEmpty()
        && areCellPeersInSync(name)
        && (requiresRebuild(name)
            || (brokers.get(name).isInSync() && isAvailable(topology.assignment(name).node())));
  }

  private boolean areCellPeersInSync(BrokerName name) {
    return cellPeers(name).allMatch(other -> brokers.get(other).isInSync());
  }

  private static Stream<BrokerName> cellPeers(BrokerName name) {
    return ClusterLayout.cellMembers(name.broker()).stream()
        .filter(other -> other != name.broker())
        .map(other -> new BrokerName(name.cluster(), other));
  }

  private boolean canHost(int node, BrokerName name) {
    return isAvailable(node)
        && !topology.draining().contains(node)
        && topology.cellAssignments(name).stream()
            .noneMatch(assignment -> assignment.node() == node)
        && brokersByNode.get(node).stream().allMatch(other -> brokers.get(other).isInSync())
        && (isVoter(name)
            || (brokersByNode.get(node).size() < capacity(node).maxBrokers()
                && capacity(node).diskUsageWith(estimateBytes(name)) <= MAX_TARGET_DISK_USAGE));
  }

  /**
   * A possible reassignment, with its gains in zones spanned by the cell, in weight balance, and in
   * even distribution of the cluster's brokers.
   */
  private record Candidate(
      BrokerName name,
      int to,
      boolean isRequired,
      int zoneGain,
      double weightGain,
      long distributionGain) {
    static final Comparator<Candidate> BY_BENEFIT =
        Comparator.comparing(Candidate::isRequired)
            .thenComparingInt(Candidate::zoneGain)
            .thenComparingLong(candidate -> Math.round(candidate.weightGain))
            .thenComparingLong(Candidate::distributionGain);

    boolean isWorthwhile() {
      return isRequired || zoneGain > 0 || (zoneGain == 0 && weightGain > MIN_WEIGHT_GAIN);
    }
  }

  private Candidate evaluate(BrokerName name, int to) {
    int from = topology.assignment(name).node();
    List<Integer> peerNodes =
        cellPeers(name).map(other -> topology.assignment(other).node()).toList();
    boolean isRequired =
        topology.draining().contains(from)
            || nodes.get(from).liveness() == Liveness.LOST
            || (estimateBytes(name) > 0 && capacity(from).diskUsageWith(0) > EVACUATION_DISK_USAGE);
    int zoneGain =
        isUp(from) || isRequired
            ? Boolean.compare(hasZoneOverlap(from, peerNodes), hasZoneOverlap(to, peerNodes))
            : 0;
    return new Candidate(
        name,
        to,
        isRequired,
        zoneGain,
        isVoter(name) ? 0 : weight(from) - weight(to) - weight(name),
        brokerCount(from, name.cluster()) - brokerCount(to, name.cluster()));
  }

  private long brokerCount(int node, UUID cluster) {
    return brokersByNode.get(node).stream().filter(name -> name.cluster().equals(cluster)).count();
  }

  private double weight(int node) {
    return brokersByNode.get(node).stream().mapToDouble(this::weight).sum();
  }

  private double weight(BrokerName name) {
    return 1 + (double) estimateBytes(name) / (meanBytes + SIZE_DAMPING_BYTES);
  }

  /**
   * Estimates a broker's size from the rest of its cell, which has the same data. A lost broker
   * cannot report its own size.
   */
  private long estimateBytes(BrokerName name) {
    return cellPeers(name).mapToLong(other -> brokers.get(other).sizeBytes()).max().orElse(0);
  }

  private boolean hasZoneOverlap(int node, List<Integer> otherNodes) {
    return otherNodes.stream()
        .anyMatch(other -> capacity(other).zone().equals(capacity(node).zone()));
  }

  private static boolean isVoter(BrokerName name) {
    return name.cluster().equals(BrokerName.VOTERS);
  }

  private NodeCapacity capacity(int node) {
    return nodes.get(node).capacity();
  }

  private boolean isUp(int node) {
    return nodes.get(node).liveness() == Liveness.UP;
  }

  private boolean isDown(int node) {
    return nodes.get(node).liveness().compareTo(Liveness.DOWN) >= 0;
  }

  private boolean isAvailable(int node) {
    return isUp(node)
        && topology.reassignments().stream().noneMatch(reassignment -> reassignment.involves(node));
  }
}
