package io.ottla.cluster.node.placement;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.ObservedDeployment.Health;
import io.ottla.cluster.node.placement.TopologyCommand.BeginReassignment;
import io.ottla.cluster.node.placement.TopologyCommand.BeginSplit;
import io.ottla.cluster.node.placement.TopologyCommand.BeginVoterMove;
import io.ottla.cluster.node.placement.TopologyCommand.CancelReassignment;
import io.ottla.cluster.node.placement.TopologyCommand.FinishRebuild;
import io.ottla.cluster.node.placement.TopologyCommand.FinishVoterMove;
import io.ottla.cluster.node.placement.TopologyCommand.MarkLost;
import io.ottla.cluster.node.placement.TopologyCommand.RebuildBroker;
import io.ottla.cluster.node.placement.TopologyCommand.ReturnVoter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Chooses nodes for brokers and voters, based on a snapshot of the deployment. Immutable. The
 * rules, in order of priority:
 *
 * <ol>
 *   <li>The brokers of a cell are on three different nodes. A broker is moved only while the other
 *       two are in sync.
 *   <li>A node receives nothing while it is stale or at its disk reserve, and no broker that would
 *       fill its disk beyond 80% or exceed its memory.
 *   <li>Brokers are moved off nodes that are lost, are draining, or have a disk more than 85% full.
 *   <li>A cell spans as many zones as possible.
 *   <li>All nodes carry about the same weight. A broker weighs 1 plus its size relative to the
 *       mean.
 * </ol>
 *
 * <p>A node is involved in one reassignment at a time. Each balancing reassignment lowers the sum
 * of the squared node weights, so balancing terminates.
 *
 * <h2>Invariants</h2>
 *
 * <ul>
 *   <li>Add before remove: no command invalidates a broker's directory before another node has a
 *       complete one. The same holds for a voter, unless its node is lost or its move has failed.
 *   <li>A broker or voter that must leave its node is being moved, can be moved, or is listed by
 *       {@link #waiting}.
 * </ul>
 */
public final class Placement {
  private static final double EVACUATION_DISK_USAGE = 0.85;

  /**
   * Sizes far below this barely affect the weight, so small clusters are balanced by broker count.
   */
  private static final double SIZE_DAMPING_BYTES = 1 << 30;

  /** Hysteresis for balancing, so that data growth cannot move a broker back and forth. */
  private static final double MIN_WEIGHT_GAIN = 0.25;

  private static final int MAX_EXPLAINED_TARGETS = 3;

  private final ObservedDeployment observed;
  private final Topology topology;
  private final MoveConstraints constraints;
  private final double meanBytes;

  /**
   * Creates a placement for the observed state.
   *
   * @param delayedMoves the moves that {@link ReassignmentBackoff} currently rules out
   */
  public Placement(ObservedDeployment observed, Set<Move> delayedMoves) {
    this.observed = observed;
    this.topology = observed.topology();
    this.constraints = new MoveConstraints(observed, delayedMoves);
    this.meanBytes = observed.meanBytes();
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
            observed.nodes().stream()
                .filter(node -> !cell.contains(node) && !observed.isDraining(node))
                .filter(node ->
                    !observed.isReachable(node)
                        || observed.brokersOn(node).size() + Collections.frequency(chosen, node)
                            < observed.capacity(node).maxBrokersForState())
                .min(
                    Comparator.comparing((Integer node) -> !observed.isUp(node))
                        .thenComparing(node -> observed.capacity(node).isShortOfSpace())
                        .thenComparing(this::isNearlyFull)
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

  /**
   * Chooses the node for a lost broker that a recovery restarts with empty replicas. Returns empty
   * if no node outside its cell is up and has room.
   *
   * @param chosen the nodes that were just chosen for other brokers
   */
  public Optional<Integer> placeLostBroker(BrokerName name, List<Integer> chosen) {
    return constraints.targets(name).stream()
        .filter(node -> constraints.checkCapacity(new Move(name, node)).isEmpty())
        .min(
            Comparator.comparingDouble(node -> weight(node) + Collections.frequency(chosen, node)));
  }

  /** Returns the reason why the split cannot start now, or empty if it can. */
  public Optional<String> validateSplit(BeginSplit split) {
    for (int node : observed.nodes()) {
      List<BrokerName> parents =
          observed.brokersOn(node).stream()
              .filter(name -> name.cluster().equals(split.cluster()))
              .toList();
      int brokersAfterSplit =
          observed.brokersOn(node).size()
              + parents.size() * (split.brokers() / split.parents() - 1);
      if (!parents.stream().allMatch(observed::isInSync)) {
        return Optional.of(
            "all brokers must be running and in sync, but one on node %d is not".formatted(node));
      }
      if (!parents.isEmpty() && brokersAfterSplit > observed.capacity(node).maxBrokers()) {
        return Optional.of(
            ("node %d would have %d brokers, but has memory or open files for only %d: add nodes,"
                    + " split in smaller steps, or raise that limit")
                .formatted(node, brokersAfterSplit, observed.capacity(node).maxBrokers()));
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
        .allMatch(broker -> observed.arePeersInSync(new BrokerName(split.cluster(), broker)));
  }

  /**
   * Returns the next topology change. If it is empty, either no change is needed, or {@link
   * #waiting} explains why none is possible.
   */
  public Optional<TopologyCommand> nextCommand() {
    for (VoterMove move : topology.voterMoves()) {
      if (observed.isInSync(move.name())) {
        return Optional.of(new FinishVoterMove(move.id()));
      }
      if (canAbort(move) && (observed.isDown(move.from()) || observed.isDown(move.to()))) {
        return Optional.of(abort(move));
      }
    }
    for (Rebuild rebuild : topology.rebuilds()) {
      // A broker on standby receives no entries, so it is complete as soon as all replicas run.
      if (observed.health(rebuild.name()) == Health.LAGGING || observed.isInSync(rebuild.name())) {
        return Optional.of(new FinishRebuild(rebuild.id()));
      }
      if (shouldCancel(rebuild)) {
        return Optional.of(new CancelReassignment(rebuild.id()));
      }
    }
    for (Reassignment reassignment : topology.reassignments()) {
      if (shouldCancel(reassignment)) {
        return Optional.of(new CancelReassignment(reassignment.id()));
      }
    }
    for (int node : topology.lost()) {
      if (observed.isReachable(node)) {
        return Optional.of(new MarkLost(node, false));
      }
    }
    return observed.brokers().stream()
        .filter(name -> constraints.checkSource(name).isEmpty())
        .flatMap(name -> candidates(name).stream())
        .filter(candidate -> constraints.checkTarget(candidate.move()).isEmpty())
        .max(Candidate.BY_BENEFIT)
        .map(candidate -> toCommand(candidate.move()));
  }

  /** Returns whether a voter is not in sync on its target, and the other two could rebuild it. */
  boolean canAbort(VoterMove move) {
    return !observed.isInSync(move.name()) && observed.arePeersInSync(move.name());
  }

  /** Returns the command that leaves a voter on its target if possible, or else returns it. */
  TopologyCommand abort(VoterMove move) {
    if (move.isReturn() || canRunVoter(move.to()) || !observed.isReachable(move.from())) {
      return new FinishVoterMove(move.id());
    }
    return new ReturnVoter(move.id());
  }

  private boolean canRunVoter(int node) {
    return observed.isUp(node) && !observed.capacity(node).isShortOfSpace();
  }

  /**
   * Returns whether to cancel a reassignment. In particular, a broker that is stopped for the
   * handover must restart immediately if its cell needs it, and the rebuild of any broker of the
   * cell takes precedence.
   */
  private boolean shouldCancel(Reassignment reassignment) {
    BrokerName name = reassignment.name();
    if (observed.isDown(reassignment.from())
        || observed.isStale(reassignment.from())
        || constraints.checkPeersCurrent(name).isPresent()
        || cannotReceive(reassignment.to())) {
      return true;
    }
    return reassignment.isHandingOver()
        ? !observed.arePeersInSync(name)
        : constraints.requiresRebuild(name)
            || observed.peers(name).stream().anyMatch(constraints::requiresRebuild);
  }

  /**
   * Returns whether to cancel a rebuild. The previous directory is preferred as soon as a lost node
   * returns, because it only has to catch up. A failed broker is tried again if its cell needs it.
   */
  private boolean shouldCancel(Rebuild rebuild) {
    int from = rebuild.previous().node();
    boolean prefersPrevious =
        rebuild.isNodeLost()
            || !observed.isDraining(from)
            || !observed.arePeersInSync(rebuild.name());
    return (observed.isReachable(from) && prefersPrevious)
        || cannotReceive(rebuild.to())
        || observed.health(rebuild.name()) == Health.FAILED;
  }

  private boolean cannotReceive(int node) {
    return observed.isDown(node)
        || observed.isStale(node)
        || observed.isDraining(node)
        || observed.capacity(node).isShortOfSpace();
  }

  private TopologyCommand toCommand(Move move) {
    BrokerName name = move.name();
    List<BrokerAssignment> cell = topology.cellAssignments(name);
    if (name.isVoter() && !constraints.requiresRebuild(name)) {
      return new BeginVoterMove(name, move.to(), cell);
    }
    return constraints.requiresRebuild(name)
        ? new RebuildBroker(name, move.to(), cell, observed.isLost(observed.nodeOf(name)))
        : new BeginReassignment(name, move.to(), cell);
  }

  /** Returns the brokers and voters that should be moved but cannot be, each with the reason. */
  public Map<BrokerName, Obstacle> waiting() {
    Map<BrokerName, Obstacle> waiting = new LinkedHashMap<>();
    for (BrokerName name : observed.brokers()) {
      findObstacle(name).ifPresent(obstacle -> waiting.put(name, obstacle));
    }
    return waiting;
  }

  private Optional<Obstacle> findObstacle(BrokerName name) {
    List<Move> inProgress = topology.movesInProgress();
    if (inProgress.stream().anyMatch(move -> move.name().equals(name))) {
      return constraints.checkPeers(name).or(() -> constraints.checkPeersCurrent(name));
    }
    List<Move> moves = candidates(name).stream().map(Candidate::move).toList();
    // Which broker is moved next for balance is open until the ongoing moves have finished.
    boolean shouldMove = mustLeave(name) || (!moves.isEmpty() && inProgress.isEmpty());
    return shouldMove
        ? constraints.checkSource(name).or(() -> explainTargets(moves))
        : Optional.empty();
  }

  /** Returns why all of these moves are ruled out, or empty if one is possible. */
  private Optional<Obstacle> explainTargets(List<Move> moves) {
    List<Obstacle> obstacles =
        moves.stream()
            .flatMap(move -> constraints.checkTarget(move).stream())
            .sorted(Comparator.comparing(Obstacle::reason))
            .toList();
    if (obstacles.size() < moves.size()) {
      return Optional.empty();
    }
    String detail =
        obstacles.stream()
            .limit(MAX_EXPLAINED_TARGETS)
            .map(Obstacle::detail)
            .collect(Collectors.joining("; "));
    return Optional.of(new Obstacle(obstacles.getFirst().reason(), detail));
  }

  /**
   * A node that has no brokers, and will not receive one unless an operator acts.
   *
   * @param detail the cause and its remedy
   * @param split the split that would provide brokers for the node, if there are too few
   */
  public record UnusedNode(int node, String detail, Optional<BeginSplit> split) {}

  /** Returns the unused nodes, ordered by id. Empty if there is no cluster. */
  public List<UnusedNode> unusedNodes() {
    List<BrokerName> brokers = observed.brokers().stream().filter(name -> !name.isVoter()).toList();
    List<Integer> usable =
        observed.nodes().stream().filter(node -> !observed.isDraining(node)).toList();
    List<UnusedNode> unused = new ArrayList<>();
    for (int node : usable) {
      if (brokers.isEmpty() || !observed.isReachable(node) || !observed.brokersOn(node).isEmpty()) {
        continue;
      }
      List<Move> moves =
          brokers.stream()
              .map(name -> evaluate(new Move(name, node)))
              .filter(Candidate::isWorthwhile)
              .map(Candidate::move)
              .toList();
      List<Obstacle> obstacles = moves.stream().flatMap(move -> checkFits(move).stream()).toList();
      if (moves.isEmpty()) {
        unused.add(
            brokers.size() < usable.size()
                ? suggestSplit(node, brokers, usable.size())
                : new UnusedNode(
                    node,
                    "a cell would span fewer zones with it: add nodes to the other zones",
                    Optional.empty()));
      } else if (obstacles.size() == moves.size()) {
        unused.add(new UnusedNode(node, obstacles.getFirst().detail(), Optional.empty()));
      }
    }
    return unused;
  }

  /**
   * Suggests the smallest split that provides a broker for each node, for the cluster with the
   * largest brokers. If the nodes lack the memory for that, suggests a smaller first step.
   */
  private UnusedNode suggestSplit(int node, List<BrokerName> brokers, int nodeCount) {
    UUID cluster =
        Collections.max(brokers, Comparator.comparingLong(observed::estimateBytes)).cluster();
    int parents = (int) brokers.stream().filter(name -> name.cluster().equals(cluster)).count();
    int factor = 1 + Math.ceilDiv(nodeCount - brokers.size(), parents);
    while (factor > 2
        && validateSplit(new BeginSplit(cluster, parents, parents * factor)).isPresent()) {
      factor--;
    }
    return new UnusedNode(
        node,
        "there are only %s brokers for %s nodes; a split adds brokers, but cannot be undone"
            .formatted(brokers.size(), nodeCount),
        Optional.of(new BeginSplit(cluster, parents, parents * factor)));
  }

  /**
   * A desirable move, with its gains in zones spanned by the cell, in weight balance, and in even
   * distribution of the cluster's brokers.
   */
  private record Candidate(
      Move move, boolean isRequired, int zoneGain, double weightGain, long distributionGain) {
    /** Voters go first, because every later step needs the controller quorum. */
    static final Comparator<Candidate> BY_BENEFIT =
        Comparator.comparing(Candidate::isRequired)
            .thenComparing(candidate -> candidate.move.name().isVoter())
            .thenComparingInt(Candidate::zoneGain)
            .thenComparingLong(candidate -> Math.round(candidate.weightGain))
            .thenComparingLong(Candidate::distributionGain);

    boolean isWorthwhile() {
      return isRequired || zoneGain > 0 || (zoneGain == 0 && weightGain > MIN_WEIGHT_GAIN);
    }
  }

  /** Returns the desirable moves of a broker, whether or not they are possible now. */
  private List<Candidate> candidates(BrokerName name) {
    return constraints.targets(name).stream()
        .map(to -> evaluate(new Move(name, to)))
        .filter(Candidate::isWorthwhile)
        .filter(candidate -> candidate.isRequired() || checkFits(candidate.move()).isEmpty())
        .toList();
  }

  private Optional<Obstacle> checkFits(Move move) {
    return constraints.checkCapacity(move).or(() -> constraints.checkStateFits(move));
  }

  /** Returns whether a broker has to leave its node, or will have to unless the node returns. */
  private boolean mustLeave(BrokerName name) {
    int from = observed.nodeOf(name);
    return observed.isDraining(from)
        || observed.isDown(from)
        || (isNearlyFull(from) && observed.estimateBytes(name) > 0);
  }

  private boolean isNearlyFull(int node) {
    return observed.capacity(node).diskUsage() > EVACUATION_DISK_USAGE;
  }

  private Candidate evaluate(Move move) {
    BrokerName name = move.name();
    int from = observed.nodeOf(name);
    int to = move.to();
    List<Integer> peerNodes = observed.peers(name).stream().map(observed::nodeOf).toList();
    boolean isRequired = mustLeave(name);
    int zoneGain =
        observed.isUp(from) || isRequired
            ? Boolean.compare(hasZoneOverlap(from, peerNodes), hasZoneOverlap(to, peerNodes))
            : 0;
    return new Candidate(
        move,
        isRequired,
        zoneGain,
        name.isVoter() ? 0 : weight(from) - weight(to) - weight(name),
        brokerCount(from, name.cluster()) - brokerCount(to, name.cluster()));
  }

  private long brokerCount(int node, UUID cluster) {
    return observed.brokersOn(node).stream().filter(name -> name.cluster().equals(cluster)).count();
  }

  private double weight(int node) {
    return observed.brokersOn(node).stream().mapToDouble(this::weight).sum();
  }

  private double weight(BrokerName name) {
    return 1 + (double) observed.estimateBytes(name) / (meanBytes + SIZE_DAMPING_BYTES);
  }

  private boolean hasZoneOverlap(int node, List<Integer> otherNodes) {
    String zone = observed.capacity(node).zone();
    return otherNodes.stream().anyMatch(other -> observed.capacity(other).zone().equals(zone));
  }
}
