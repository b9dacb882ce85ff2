package io.ottla.cluster.node.placement;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.placement.TopologyCommand.AddNode;
import io.ottla.cluster.node.placement.TopologyCommand.AssignCluster;
import io.ottla.cluster.node.placement.TopologyCommand.BeginHandover;
import io.ottla.cluster.node.placement.TopologyCommand.BeginReassignment;
import io.ottla.cluster.node.placement.TopologyCommand.BeginSplit;
import io.ottla.cluster.node.placement.TopologyCommand.BeginVoterMove;
import io.ottla.cluster.node.placement.TopologyCommand.CancelReassignment;
import io.ottla.cluster.node.placement.TopologyCommand.DrainNode;
import io.ottla.cluster.node.placement.TopologyCommand.FinishReassignment;
import io.ottla.cluster.node.placement.TopologyCommand.FinishRebuild;
import io.ottla.cluster.node.placement.TopologyCommand.FinishSplit;
import io.ottla.cluster.node.placement.TopologyCommand.FinishVoterMove;
import io.ottla.cluster.node.placement.TopologyCommand.MarkBootstrapped;
import io.ottla.cluster.node.placement.TopologyCommand.MarkLost;
import io.ottla.cluster.node.placement.TopologyCommand.RaiseFeatureLevel;
import io.ottla.cluster.node.placement.TopologyCommand.RebuildBroker;
import io.ottla.cluster.node.placement.TopologyCommand.RecoverCell;
import io.ottla.cluster.node.placement.TopologyCommand.RemoveNode;
import io.ottla.cluster.node.placement.TopologyCommand.ReturnVoter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The nodes that were added to or removed from a deployment, and the assignment of brokers to
 * nodes. Immutable.
 *
 * <p>Invariant: each broker is assigned to exactly one node, which is not a removed one. The
 * brokers of a cell are on different nodes, and at most one of them is being reassigned or rebuilt.
 *
 * @param joined the nodes that were added after bootstrap, by node id
 * @param lost the draining nodes that an operator has declared lost
 * @param assignments the assignments, by cluster and broker. Broker k is on node k unless it is
 *     listed here
 * @param voterMoves the ongoing voter move, if any; see {@link #voterMove}
 * @param recoveries the recoveries of cells, oldest first
 * @param featureLevel the {@link FeatureLevel} that all nodes support
 */
public record Topology(
    @JsonProperty("joined") SortedMap<Integer, UUID> joined,
    @JsonProperty("draining") Set<Integer> draining,
    @JsonProperty("lost") Set<Integer> lost,
    @JsonProperty("removed") Set<Integer> removed,
    @JsonProperty("assignments") SortedMap<UUID, SortedMap<Integer, BrokerAssignment>> assignments,
    @JsonProperty("reassignments") List<Reassignment> reassignments,
    @JsonProperty("rebuilds") List<Rebuild> rebuilds,
    @JsonProperty("voter_moves") List<VoterMove> voterMoves,
    @JsonProperty("splits") List<Split> splits,
    @JsonProperty("recoveries") List<CellRecovery> recoveries,
    @JsonProperty("feature_level") int featureLevel) {
  /** The topology of a newly bootstrapped deployment. */
  public static final Topology INITIAL =
      new Topology(
          new TreeMap<>(),
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeSet<>(),
          new TreeMap<>(),
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          List.of(),
          FeatureLevel.UNSET);

  /**
   * Returns a broker's assignment. It refers to the source node until a reassignment has finished.
   */
  public BrokerAssignment assignment(BrokerName name) {
    BrokerAssignment assignment =
        assignments.getOrDefault(name.cluster(), Collections.emptySortedMap()).get(name.broker());
    return assignment == null ? new BrokerAssignment(name.broker(), 0) : assignment;
  }

  /** Returns the assignments of a cluster's brokers. Broker k is at index k - 1. */
  public List<BrokerAssignment> assignmentsOf(UUID cluster, int brokerCount) {
    return IntStream.rangeClosed(1, brokerCount)
        .mapToObj(broker -> assignment(new BrokerName(cluster, broker)))
        .toList();
  }

  /** Returns the assignments of the three brokers in the given broker's cell. */
  public List<BrokerAssignment> cellAssignments(BrokerName name) {
    return ClusterLayout.cellMembers(name.broker()).stream()
        .map(broker -> assignment(new BrokerName(name.cluster(), broker)))
        .toList();
  }

  public Optional<Split> splitOf(UUID cluster) {
    return splits.stream().filter(split -> split.cluster().equals(cluster)).findAny();
  }

  /**
   * Returns whether the broker was added by a split or emptied by a recovery, and must not run
   * until its bootstrap is committed.
   */
  public boolean isPendingBootstrap(BrokerName name) {
    return pendingRecoveryOf(name).isPresent()
        || splitOf(name.cluster())
            .filter(split -> split.pendingBrokers().contains(name.broker()))
            .isPresent();
  }

  /** Returns the recoveries of a cluster's cells, oldest first. */
  public List<CellRecovery> recoveriesOf(UUID cluster) {
    return recoveries.stream()
        .filter(recovery -> recovery.command().name().cluster().equals(cluster))
        .toList();
  }

  /** Returns the recovery whose empty replicas the broker's node has yet to create. */
  public Optional<CellRecovery> pendingRecoveryOf(BrokerName name) {
    return recoveries.stream()
        .filter(recovery -> !recovery.isBootstrapped() && recovery.command().name().equals(name))
        .filter(recovery -> recovery.id() == assignment(name).sinceIndex())
        .findAny();
  }

  /**
   * Returns whether a recovery has given up a broker's directory, which may therefore have the only
   * copy of acknowledged events.
   *
   * @param sinceIndex the assignment index of the directory
   */
  public boolean isFencedByRecovery(BrokerName name, long sinceIndex) {
    return recoveriesOf(name.cluster()).stream()
        .filter(recovery -> recovery.id() > sinceIndex)
        .anyMatch(recovery -> recovery.command().lostBrokers().contains(name.broker()));
  }

  public Optional<Reassignment> reassignment(long id) {
    return reassignments.stream().filter(ongoing -> ongoing.id() == id).findAny();
  }

  public Optional<Reassignment> reassignmentOf(BrokerName name) {
    return reassignments.stream().filter(ongoing -> ongoing.name().equals(name)).findAny();
  }

  public Optional<Rebuild> rebuildOf(BrokerName name) {
    return rebuilds.stream().filter(ongoing -> ongoing.name().equals(name)).findAny();
  }

  private Optional<Rebuild> rebuild(long id) {
    return rebuilds.stream().filter(ongoing -> ongoing.id() == id).findAny();
  }

  /**
   * Returns the assignment whose directory holds the broker's votes and acknowledged entries. It
   * differs from {@link #assignment} only during a {@link Rebuild}.
   */
  public BrokerAssignment authoritativeAssignment(BrokerName name) {
    return rebuildOf(name).map(Rebuild::previous).orElseGet(() -> assignment(name));
  }

  /** Returns the ongoing voter move. Only one voter is moved at a time. */
  public Optional<VoterMove> voterMove() {
    return voterMoves.stream().findAny();
  }

  private Optional<VoterMove> voterMove(long id) {
    return voterMove().filter(ongoing -> ongoing.id() == id);
  }

  /** Returns the node of a broker or voter. During any kind of move, this is the source. */
  public int hostOf(BrokerName name) {
    return voterMove()
        .filter(ongoing -> ongoing.name().equals(name))
        .map(VoterMove::from)
        .orElseGet(() -> authoritativeAssignment(name).node());
  }

  /** Returns the ongoing reassignments, rebuilds and voter moves. */
  public List<Move> movesInProgress() {
    List<Move> moves = new ArrayList<>();
    reassignments.forEach(ongoing -> moves.add(new Move(ongoing.name(), ongoing.to())));
    rebuilds.forEach(ongoing -> moves.add(new Move(ongoing.name(), ongoing.to())));
    voterMoves.forEach(ongoing -> moves.add(new Move(ongoing.name(), ongoing.to())));
    return moves;
  }

  /**
   * Returns the reason why a command must be rejected, or empty if it is valid.
   *
   * @param brokers all existing brokers, including the voters of the controller quorum
   */
  public Optional<String> validate(TopologyCommand command, List<BrokerName> brokers) {
    return switch (command) {
      case AddNode(int node, UUID uuid) ->
          errorUnless(
              !joined.containsKey(node) && !joined.containsValue(uuid),
              "the node or its number is already registered");
      case DrainNode(int node, _) ->
          errorUnless(!removed.contains(node), "node " + node + " has been removed");
      case MarkLost(int node, _) ->
          errorUnless(!removed.contains(node), "node " + node + " has been removed");
      case RemoveNode(int node) ->
          errorUnless(
              brokers.stream().noneMatch(name -> hostOf(name) == node)
                  && movesInProgress().stream().noneMatch(move -> move.to() == node),
              "node " + node + " still hosts brokers or a controller quorum voter: drain it first");
      case AssignCluster(_, List<Integer> nodes) ->
          errorUnless(
              nodes.stream().noneMatch(removed::contains),
              "one of the chosen nodes has been removed");
      case BeginReassignment(BrokerName name, int to, List<BrokerAssignment> expected) ->
          errorUnless(
              brokers.contains(name) && canReassign(name, to, expected), "the cell has changed");
      case RebuildBroker(BrokerName name, int to, List<BrokerAssignment> expected, _) ->
          errorUnless(
              brokers.contains(name) && canReassign(name, to, expected), "the cell has changed");
      case FinishRebuild(long id) ->
          errorUnless(rebuild(id).isPresent(), "the rebuild is no longer in progress");
      case BeginHandover(long id) ->
          errorUnless(reassignment(id).isPresent(), "the reassignment is no longer in progress");
      case FinishReassignment(long id) ->
          errorUnless(
              reassignment(id).filter(Reassignment::isHandingOver).isPresent(),
              "the reassignment is no longer in progress");
      case BeginVoterMove(BrokerName name, int to, List<BrokerAssignment> expected) ->
          errorUnless(name.isVoter() && canReassign(name, to, expected), "the voters have changed");
      case ReturnVoter(long id) ->
          errorUnless(
              voterMove(id).filter(move -> !move.isReturn()).isPresent(),
              "the move is no longer in progress");
      case BeginSplit(UUID cluster, int parents, _) ->
          errorUnless(
              brokers.stream().filter(name -> name.cluster().equals(cluster)).count() == parents
                  && splitOf(cluster).isEmpty()
                  && movesInProgress().stream()
                      .noneMatch(ongoing -> ongoing.name().cluster().equals(cluster)),
              "the cluster has a reassignment or split in progress: wait until it finishes");
      case FinishSplit(long id) ->
          errorUnless(
              splits.stream().filter(split -> split.id() == id).allMatch(Split::hasMajorities),
              "a new cell has no majority yet");
      case RecoverCell recover ->
          errorUnless(
              brokers.contains(recover.name()) && canRecover(recover), "the cell has changed");
      case CancelReassignment _, FinishVoterMove _, MarkBootstrapped _, RaiseFeatureLevel _ ->
          Optional.empty();
    };
  }

  private static Optional<String> errorUnless(boolean isAllowed, String error) {
    return isAllowed ? Optional.empty() : Optional.of(error);
  }

  private boolean canReassign(BrokerName name, int to, List<BrokerAssignment> expected) {
    return cellAssignments(name).equals(expected)
        && expected.stream().noneMatch(assignment -> assignment.node() == to)
        && !removed.contains(to)
        && splitOf(name.cluster()).isEmpty()
        && movesInProgress().stream().noneMatch(ongoing -> ongoing.name().isInSameCell(name));
  }

  private boolean canRecover(RecoverCell command) {
    List<BrokerAssignment> cell = cellAssignments(command.name());
    return cell.equals(command.expectedCell())
        && !removed.contains(command.to())
        && (assignment(command.name()).node() == command.to()
            || cell.stream().noneMatch(assignment -> assignment.node() == command.to()));
  }

  /**
   * Returns the topology that results from a command that has passed {@link #validate}.
   *
   * @param index index of the entry that contains the command
   */
  public Topology apply(TopologyCommand command, long index) {
    Topology next = copy(featureLevel);
    switch (command) {
      case RaiseFeatureLevel(int level) -> {
        return copy(Math.max(featureLevel, level));
      }
      case AddNode(int node, UUID uuid) -> next.joined.put(node, uuid);
      case DrainNode(int node, boolean isDraining) when isDraining -> next.draining.add(node);
      case DrainNode(int node, _) -> next.endDrain(node);
      case MarkLost(int node, boolean isLost) when isLost -> {
        next.draining.add(node);
        next.lost.add(node);
      }
      case MarkLost(int node, _) -> next.lost.remove(node);
      case RemoveNode(int node) -> {
        next.endDrain(node);
        next.removed.add(node);
      }
      case AssignCluster(UUID cluster, List<Integer> nodes) -> {
        for (int broker = 1; broker <= nodes.size(); broker++) {
          next.assign(
              new BrokerName(cluster, broker), new BrokerAssignment(nodes.get(broker - 1), 0));
        }
      }
      case BeginReassignment(BrokerName name, int to, _) ->
          next.reassignments.add(new Reassignment(index, name, assignment(name).node(), to, false));
      case RebuildBroker rebuild -> next.beginRebuild(rebuild, index);
      case FinishRebuild(long id) -> next.rebuilds.removeIf(ongoing -> ongoing.id() == id);
      case BeginHandover(long id) ->
          next.reassignments.replaceAll(ongoing ->
              ongoing.id() == id
                  ? new Reassignment(id, ongoing.name(), ongoing.from(), ongoing.to(), true)
                  : ongoing);
      case FinishReassignment(long id) -> {
        Reassignment ongoing = reassignment(id).orElseThrow();
        next.reassignments.remove(ongoing);
        next.assign(ongoing.name(), new BrokerAssignment(ongoing.to(), id));
      }
      case CancelReassignment(long id) -> next.cancel(id);
      case BeginVoterMove(BrokerName name, int to, _) -> next.beginVoterMove(name, to, index);
      case FinishVoterMove(long id) -> next.voterMoves.removeIf(ongoing -> ongoing.id() == id);
      case ReturnVoter _ -> next.returnVoter(index);
      case BeginSplit split -> next.beginSplit(split, index);
      case MarkBootstrapped(long id, List<Integer> brokers) -> next.markBootstrapped(id, brokers);
      case RecoverCell recover -> next.recoverCell(recover, index);
      case FinishSplit(long id) -> next.splits.removeIf(split -> split.id() == id);
    }
    return next;
  }

  /** Returns the topology with voter k newly assigned to the node at position k - 1. */
  public Topology withNewVoters(List<Integer> nodes, long index) {
    Topology next = copy(featureLevel);
    next.voterMoves.clear();
    for (int voter = 1; voter <= nodes.size(); voter++) {
      next.assign(
          new BrokerName(BrokerName.VOTERS, voter),
          new BrokerAssignment(nodes.get(voter - 1), index));
    }
    return next;
  }

  /**
   * Returns the topology with a new assignment of a broker, which irreversibly fences all of its
   * existing directories. The broker is rebuilt from the rest of its cell.
   */
  public Topology withNewDirectory(BrokerName name, int node, long index) {
    Topology next = copy(featureLevel);
    next.assign(name, new BrokerAssignment(node, index));
    return next;
  }

  /**
   * Returns the topology after the replacement of a node. Its directories are gone, so the rebuilds
   * of its brokers can no longer be cancelled, and continue without standby.
   *
   * <p>Its pending brokers of a split or recovery are rebuilt instead of bootstrapped. They may
   * have acknowledged entries, if a quorum recovery has discarded their {@link MarkBootstrapped}.
   */
  public Topology withReplacedNode(int node) {
    Topology next = copy(featureLevel);
    next.rebuilds.removeIf(ongoing -> ongoing.previous().node() == node);
    next.splits.replaceAll(split -> split.withBootstrapped(pendingBrokersOn(node, split)));
    next.recoveries.replaceAll(
        recovery -> recovery.command().to() == node ? recovery.bootstrapped() : recovery);
    return next;
  }

  private List<Integer> pendingBrokersOn(int node, Split split) {
    return split.pendingBrokers().stream()
        .filter(broker -> assignment(new BrokerName(split.cluster(), broker)).node() == node)
        .toList();
  }

  /** Returns the topology without a cluster that was deleted. */
  public Topology withoutCluster(UUID cluster) {
    Topology next = copy(featureLevel);
    next.assignments.remove(cluster);
    next.splits.removeIf(split -> split.cluster().equals(cluster));
    next.recoveries.removeAll(recoveriesOf(cluster));
    next.reassignments.removeIf(ongoing -> ongoing.name().cluster().equals(cluster));
    next.rebuilds.removeIf(ongoing -> ongoing.name().cluster().equals(cluster));
    return next;
  }

  /** Returns a mutable copy, which may be modified only until it is published. */
  private Topology copy(int level) {
    return new Topology(
        new TreeMap<>(joined),
        new TreeSet<>(draining),
        new TreeSet<>(lost),
        new TreeSet<>(removed),
        new TreeMap<>(assignments),
        new ArrayList<>(reassignments),
        new ArrayList<>(rebuilds),
        new ArrayList<>(voterMoves),
        new ArrayList<>(splits),
        new ArrayList<>(recoveries),
        level);
  }

  private void endDrain(int node) {
    draining.remove(node);
    lost.remove(node);
  }

  private void beginRebuild(RebuildBroker command, long index) {
    BrokerName name = command.name();
    if (!name.isVoter()) {
      rebuilds.add(new Rebuild(index, name, assignment(name), command.to(), command.isNodeLost()));
    }
    assign(name, new BrokerAssignment(command.to(), index));
  }

  private void beginVoterMove(BrokerName name, int to, long index) {
    voterMoves.add(new VoterMove(index, name, assignment(name), to));
    assign(name, new BrokerAssignment(to, index));
  }

  private void returnVoter(long index) {
    VoterMove failed = voterMoves.removeFirst();
    voterMoves.add(new VoterMove(index, failed.name(), failed.source(), failed.from()));
    assign(failed.name(), new BrokerAssignment(failed.from(), index));
  }

  private void cancel(long id) {
    rebuild(id).ifPresent(ongoing -> assign(ongoing.name(), ongoing.previous()));
    rebuilds.removeIf(ongoing -> ongoing.id() == id);
    reassignments.removeIf(ongoing -> ongoing.id() == id);
  }

  private void beginSplit(BeginSplit command, long index) {
    UUID cluster = command.cluster();
    int parents = command.parents();
    List<Integer> children = IntStream.rangeClosed(parents + 1, command.brokers()).boxed().toList();
    List<BrokerAssignment> parentAssignments = assignmentsOf(cluster, parents);
    for (int child : children) {
      int node = parentAssignments.get((child - 1) % parents).node();
      assign(new BrokerName(cluster, child), new BrokerAssignment(node, index));
    }
    splits.add(new Split(index, cluster, children));
  }

  private void markBootstrapped(long id, List<Integer> brokers) {
    splits.replaceAll(split -> split.id() == id ? split.withBootstrapped(brokers) : split);
    recoveries.replaceAll(recovery -> recovery.id() == id ? recovery.bootstrapped() : recovery);
  }

  /** Also ends the cell's moves and the lost brokers' part in a split, which cannot finish. */
  private void recoverCell(RecoverCell command, long index) {
    BrokerName emptied = command.name();
    reassignments.removeIf(ongoing -> ongoing.name().isInSameCell(emptied));
    rebuilds.removeIf(ongoing -> ongoing.name().isInSameCell(emptied));
    splitOf(emptied.cluster())
        .ifPresent(split -> markBootstrapped(split.id(), command.lostBrokers()));
    for (int broker : command.lostBrokers()) {
      BrokerName name = new BrokerName(emptied.cluster(), broker);
      int node = name.equals(emptied) ? command.to() : assignment(name).node();
      assign(name, new BrokerAssignment(node, index));
    }
    recoveries.add(new CellRecovery(index, command, false));
  }

  private void assign(BrokerName name, BrokerAssignment assignment) {
    var byBroker =
        new TreeMap<>(assignments.getOrDefault(name.cluster(), Collections.emptySortedMap()));
    byBroker.put(name.broker(), assignment);
    assignments.put(name.cluster(), byBroker);
  }
}
