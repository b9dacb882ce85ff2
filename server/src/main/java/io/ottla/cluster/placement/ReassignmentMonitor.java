package io.ottla.cluster.placement;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Cancels reassignments whose handover has timed out, and finishes splits that are complete or have
 * timed out. A timeout starts when this monitor first observes the phase. Not thread-safe.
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

  private final Map<Record, Long> firstSeenNanos = new HashMap<>();

  /** Returns a command that cancels a reassignment or finishes a split, or empty if none is due. */
  public Optional<TopologyCommand> nextCommand(
      Topology topology, Predicate<Split> canRebuildPendingBrokers, long nowNanos) {
    firstSeenNanos
        .keySet()
        .retainAll(
            Stream.concat(topology.reassignments().stream(), topology.splits().stream()).toList());
    for (Reassignment reassignment : topology.reassignments()) {
      if (reassignment.isHandingOver() && hasTimedOut(reassignment, HANDOVER_TIMEOUT, nowNanos)) {
        return Optional.of(new TopologyCommand.CancelReassignment(reassignment.id()));
      }
    }
    for (Split split : topology.splits()) {
      if (split.pendingBrokers().isEmpty()
          || (hasTimedOut(split, SPLIT_BOOTSTRAP_TIMEOUT, nowNanos)
              && canRebuildPendingBrokers.test(split))) {
        return Optional.of(new TopologyCommand.FinishSplit(split.id()));
      }
    }
    return Optional.empty();
  }

  private boolean hasTimedOut(Record phase, Duration timeout, long nowNanos) {
    return nowNanos - firstSeenNanos.computeIfAbsent(phase, _ -> nowNanos) > timeout.toNanos();
  }
}
