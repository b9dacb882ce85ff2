package io.ottla.cluster.node.placement;

import io.ottla.cluster.node.placement.ObservedDeployment.Health;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The conditions under which a broker or voter may be moved. Each check returns the obstacle that
 * it finds, so the same code makes a decision and explains it. Immutable.
 */
final class MoveConstraints {

  private final ObservedDeployment observed;
  private final Topology topology;
  private final Set<Move> delayedMoves;

  MoveConstraints(ObservedDeployment observed, Set<Move> delayedMoves) {
    this.observed = observed;
    this.topology = observed.topology();
    this.delayedMoves = delayedMoves;
  }

  /** Returns the nodes that are not draining and host no member of the broker's cell. */
  List<Integer> targets(BrokerName name) {
    List<Integer> cellNodes =
        topology.cellAssignments(name).stream().map(BrokerAssignment::node).toList();
    return observed.nodes().stream()
        .filter(node -> !observed.isDraining(node) && !cellNodes.contains(node))
        .toList();
  }

  /**
   * Returns whether a broker must be rebuilt from its cell, because its directory cannot be handed
   * over: its node is lost, or is being drained and cannot bring the broker in sync. A voter is
   * rebuilt only in the first case.
   */
  boolean requiresRebuild(BrokerName name) {
    int from = observed.nodeOf(name);
    boolean cannotCatchUp =
        observed.health(name) == Health.FAILED
            || (!observed.isInSync(name) && observed.capacity(from).isShortOfSpace());
    return observed.isLost(from)
        || (!name.isVoter()
            && observed.isDraining(from)
            && observed.isReachable(from)
            && cannotCatchUp);
  }

  /** Checks the conditions that do not depend on the choice of the target. */
  Optional<Obstacle> checkSource(BrokerName name) {
    if (topology.movesInProgress().stream().anyMatch(move -> move.name().isInSameCell(name))) {
      return obstacle(
          WaitReason.QUEUED,
          name.isVoter()
              ? "another voter is being moved"
              : "another broker of its cell is being moved");
    }
    if (targets(name).isEmpty()) {
      return noTarget(observed.nodeOf(name));
    }
    if (topology.splitOf(name.cluster()).isPresent()) {
      return obstacle(
          WaitReason.SPLIT_IN_PROGRESS,
          "its cluster is being split; if that takes longer than a minute, start the nodes that"
              + " are down");
    }
    return checkPeers(name)
        .or(() -> requiresRebuild(name) ? Optional.empty() : checkHandover(name));
  }

  private Optional<Obstacle> noTarget(int from) {
    if (!observed.isReachable(from)) {
      boolean isOtherDraining = topology.draining().stream().anyMatch(node -> node != from);
      return obstacle(
          WaitReason.NO_TARGET,
          ("node %s is down, and no other node can take over: %sstart it, or start a new node"
                  + " and run `ottla node replace %s`")
              .formatted(from, isOtherDraining ? "cancel another node's drain, " : "", from));
    }
    return obstacle(
        WaitReason.NO_TARGET,
        observed.isDraining(from)
            ? "each other node is draining or has one of its replicas: add a node, or cancel a"
                + " drain"
            : "the disk of node %s is nearly full: free space on it, or add a node"
                .formatted(from));
  }

  /** Checks that the cell or quorum has a majority without this member. */
  Optional<Obstacle> checkPeers(BrokerName name) {
    return observed.peers(name).stream()
        .filter(peer -> !observed.isInSync(peer))
        // Without a majority no peer is in sync, so name the one that is the cause.
        .max(Comparator.comparing(observed::health))
        .flatMap(peer ->
            obstacle(
                WaitReason.PEER_NOT_IN_SYNC,
                "%s on node %s must be in sync first: %s"
                    .formatted(
                        peer.isVoter() ? "the voter" : "broker " + peer.broker(),
                        observed.nodeOf(peer),
                        remedy(observed.nodeOf(peer)))));
  }

  /**
   * Checks that the rest of the cell or quorum applies the controller's changes. A stale peer may
   * be in sync, but would never connect to the target, so the move would reduce the redundancy.
   */
  Optional<Obstacle> checkPeersCurrent(BrokerName name) {
    return observed.peers(name).stream()
        .flatMap(peer -> checkCurrent(observed.nodeOf(peer)).stream())
        .findFirst();
  }

  private String remedy(int node) {
    return observed.isReachable(node)
        ? "if it does not catch up, see /health/ready?scope=node on that node"
        : "start that node, or start a new one and run `ottla node replace %s`".formatted(node);
  }

  /** Checks that the source node can hand over the directory. */
  private Optional<Obstacle> checkHandover(BrokerName name) {
    int from = observed.nodeOf(name);
    if (!observed.isReachable(from)) {
      return obstacle(
          WaitReason.NODE_UNREACHABLE,
          ("node %s is down: start it, wait for node_lost_after, or run"
                  + " `ottla node drain %s --lost` to rebuild its replicas now")
              .formatted(from, from));
    }
    if (name.isVoter()) {
      return checkPeersCurrent(name);
    }
    if (!observed.isInSync(name)) {
      return obstacle(
          WaitReason.BROKER_NOT_IN_SYNC,
          observed.isDraining(from)
              ? ("it is stopped or catching up; if it cannot be started, stop the node and run"
                      + " `ottla node drain %s --lost`")
                  .formatted(from)
              : "it is not in sync; if its disk is full, free space or run `ottla node drain %s`"
                  .formatted(from));
    }
    return checkCurrent(from).or(() -> checkPeersCurrent(name)).or(() -> checkIdle(from));
  }

  /** Checks the conditions on one of the {@link #targets}. */
  Optional<Obstacle> checkTarget(Move move) {
    Optional<Obstacle> obstacle = checkCapacity(move).or(() -> checkBackoff(move));
    // A voter has almost no data, and must not wait for a copy that may take hours.
    return move.name().isVoter()
        ? obstacle
        : obstacle.or(() -> checkIdle(move.to())).or(() -> checkBrokersInSync(move.to()));
  }

  /** Checks that the target is up, and has enough disk space and memory. */
  Optional<Obstacle> checkCapacity(Move move) {
    int to = move.to();
    if (!observed.isReachable(to)) {
      return obstacle(
          WaitReason.NODE_UNREACHABLE,
          "the target, node %s, is down: %s".formatted(to, remedy(to)));
    }
    NodeCapacity capacity = observed.capacity(to);
    boolean isVoter = move.name().isVoter();
    long missingBytes =
        capacity.missingBytes(
            observed.estimateBytes(move.name()), isVoter ? 1 : NodeCapacity.MAX_TARGET_DISK_USAGE);
    if (missingBytes > 0) {
      return obstacle(
          WaitReason.NO_DISK_SPACE,
          "the disk of node %s must keep its reserve%s: free %s MiB on it, or add a node"
              .formatted(
                  to, isVoter ? "" : " and stay below 80 %", Math.ceilDiv(missingBytes, 1 << 20)));
    }
    if (!isVoter && observed.brokersOn(to).size() >= capacity.maxBrokers()) {
      return obstacle(
          WaitReason.NO_MEMORY,
          "node %s has memory or open files for only %s brokers: raise that limit, or add a node"
              .formatted(to, capacity.maxBrokers()));
    }
    return checkCurrent(to);
  }

  /** Checks that the target would not lower a state limit below its current usage. */
  Optional<Obstacle> checkStateFits(Move move) {
    int to = move.to();
    return move.name().isVoter()
            || observed.brokersOn(to).size() < observed.capacity(to).maxBrokersForState()
        ? Optional.empty()
        : obstacle(
            WaitReason.NO_MEMORY,
            "node %s has too little memory for the state in use: increase its --memory"
                .formatted(to));
  }

  private Optional<Obstacle> checkCurrent(int node) {
    return observed.isStale(node)
        ? obstacle(
            WaitReason.NODE_STALE,
            "node %s does not apply the controller's changes: check its disk and its log"
                .formatted(node))
        : Optional.empty();
  }

  private Optional<Obstacle> checkBackoff(Move move) {
    return delayedMoves.contains(move)
        ? obstacle(
            WaitReason.BACKING_OFF,
            ("the last move to node %s was cancelled and will be retried: see the logs of both"
                    + " nodes for the cause")
                .formatted(move.to()))
        : Optional.empty();
  }

  private Optional<Obstacle> checkIdle(int node) {
    boolean isBusy =
        topology.reassignments().stream().anyMatch(reassignment -> reassignment.involves(node))
            || topology.rebuilds().stream().anyMatch(rebuild -> rebuild.to() == node);
    return isBusy
        ? obstacle(WaitReason.QUEUED, "node %s is moving another broker".formatted(node))
        : Optional.empty();
  }

  /** Ignores the brokers of cells without a majority, which may never be in sync again. */
  private Optional<Obstacle> checkBrokersInSync(int node) {
    return observed.brokersOn(node).stream()
            .filter(name -> !observed.isInSync(name))
            .flatMap(name -> observed.peers(name).stream())
            .noneMatch(observed::isInSync)
        ? Optional.empty()
        : obstacle(
            WaitReason.BROKER_NOT_IN_SYNC,
            "a broker on the target, node %s, is not in sync: %s".formatted(node, remedy(node)));
  }

  private static Optional<Obstacle> obstacle(WaitReason reason, String detail) {
    return Optional.of(new Obstacle(reason, detail));
  }
}
