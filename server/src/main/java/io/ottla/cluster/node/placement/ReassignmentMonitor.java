package io.ottla.cluster.node.placement;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Ends reassignments and voter moves whose handover has timed out, and finishes splits that are
 * complete or have timed out. A timeout starts when this monitor first observes the phase. Not
 * thread-safe.
 */
public final class ReassignmentMonitor {
  /**
   * A target with a hung disk still responds to polls, but must not leave a cell with two replicas
   * indefinitely.
   */
  private static final Duration HANDOVER_TIMEOUT = Duration.ofMinutes(5);

  /**
   * Bootstrapping from the parent avoids a full copy, but no broker of the cluster can be replaced
   * while the split waits for it.
   */
  private static final Duration SPLIT_BOOTSTRAP_TIMEOUT = Duration.ofMinutes(1);

  /** A voter's directory is small, and the quorum has only two voters while it is copied. */
  private static final Duration VOTER_MOVE_TIMEOUT = Duration.ofSeconds(30);

  private final Map<Record, Long> firstSeenNanos = new HashMap<>();

  /** Returns a command that ends a move or finishes a split, or empty if none is due. */
  public Optional<TopologyCommand> nextCommand(
      Topology topology, Placement placement, long nowNanos) {
    List<VoterMove> voterMoves =
        topology.voterMoves().stream().filter(placement::canAbort).toList();
    List<Record> phases = new ArrayList<>(voterMoves);
    phases.addAll(topology.reassignments());
    phases.addAll(topology.splits());
    firstSeenNanos.keySet().retainAll(phases);
    for (VoterMove move : voterMoves) {
      if (hasTimedOut(move, VOTER_MOVE_TIMEOUT, nowNanos)) {
        return Optional.of(placement.abort(move));
      }
    }
    for (Reassignment reassignment : topology.reassignments()) {
      if (reassignment.isHandingOver() && hasTimedOut(reassignment, HANDOVER_TIMEOUT, nowNanos)) {
        return Optional.of(new TopologyCommand.CancelReassignment(reassignment.id()));
      }
    }
    for (Split split : topology.splits()) {
      if (split.pendingBrokers().isEmpty()
          || (hasTimedOut(split, SPLIT_BOOTSTRAP_TIMEOUT, nowNanos)
              && placement.canRebuildPendingBrokers(split))) {
        return Optional.of(new TopologyCommand.FinishSplit(split.id()));
      }
    }
    return Optional.empty();
  }

  private boolean hasTimedOut(Record phase, Duration timeout, long nowNanos) {
    return nowNanos - firstSeenNanos.computeIfAbsent(phase, _ -> nowNanos) > timeout.toNanos();
  }
}
