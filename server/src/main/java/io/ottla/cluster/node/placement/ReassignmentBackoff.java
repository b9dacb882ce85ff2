package io.ottla.cluster.node.placement;

import io.ottla.cluster.node.placement.TopologyCommand.BeginReassignment;
import io.ottla.cluster.node.placement.TopologyCommand.RebuildBroker;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Delays the retry of a cancelled reassignment or rebuild. The delay applies to one broker and one
 * target, so that other targets are tried first. It doubles with each cancellation, and is reset
 * when a drain is started or cancelled. Thread-safe; the monitor guards all fields.
 */
public final class ReassignmentBackoff {
  private static final long INITIAL_DELAY_NANOS = Duration.ofSeconds(5).toNanos();
  private static final long MAX_DELAY_NANOS = Duration.ofMinutes(30).toNanos();

  private final Map<Move, Cancellation> cancellations = new HashMap<>();
  private Set<Move> inProgress = new HashSet<>();
  private Set<Integer> draining = Set.of();

  private record Cancellation(long atNanos, long delayNanos) {}

  /** Records a command, in case it is cancelled before the next {@link #update} can observe it. */
  public synchronized void onCommand(TopologyCommand command) {
    if (command instanceof BeginReassignment begin) {
      inProgress.add(new Move(begin.name(), begin.to()));
    } else if (command instanceof RebuildBroker rebuild) {
      inProgress.add(new Move(rebuild.name(), rebuild.to()));
    }
  }

  /** Detects the moves that have ended since the last call without reaching their target. */
  public synchronized void update(Topology topology, long nowNanos) {
    Set<Move> ended = inProgress;
    inProgress = new HashSet<>(topology.movesInProgress());
    // A voter's return to its source is not a success, and must not reset the delay.
    inProgress.removeIf(move -> topology.hostOf(move.name()) == move.to());
    ended.removeAll(inProgress);
    for (Move move : ended) {
      if (topology.assignment(move.name()).node() == move.to()) {
        cancellations.keySet().removeIf(other -> other.name().equals(move.name()));
      } else {
        Cancellation last = cancellations.get(move);
        long delayNanos =
            last == null ? INITIAL_DELAY_NANOS : Math.min(2 * last.delayNanos(), MAX_DELAY_NANOS);
        cancellations.put(move, new Cancellation(nowNanos, delayNanos));
      }
    }
    // Forget the moves that were not retried, such as those of deleted clusters.
    cancellations
        .entrySet()
        .removeIf(entry ->
            !inProgress.contains(entry.getKey())
                && nowNanos - entry.getValue().atNanos() > 2 * MAX_DELAY_NANOS);
    if (!draining.equals(topology.draining())) {
      draining = topology.draining();
      cancellations.clear();
    }
  }

  /** Returns the moves that must not be started at this time. */
  public synchronized Set<Move> delayedMoves(long nowNanos) {
    return cancellations.entrySet().stream()
        .filter(entry -> nowNanos - entry.getValue().atNanos() < entry.getValue().delayNanos())
        .map(Map.Entry::getKey)
        .collect(Collectors.toUnmodifiableSet());
  }
}
