package io.ottla.cluster.placement;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Ends moves and splits that are done or take too long. Time counts from when this watch first sees
 * a step. One owner.
 */
public final class ReassignmentMonitor {
  /** A target whose disk hangs still answers. It must not keep a cell at two replicas. */
  private static final Duration LONGEST_HANDING = Duration.ofMinutes(5);

  /** A seed spares a whole copy, but no broker of the cluster can be replaced meanwhile. */
  private static final Duration LONGEST_SEEDING = Duration.ofMinutes(1);

  private final Map<Record, Long> seenNanos = new HashMap<>();

  /** Returns the change that ends a step; empty if none is due. */
  public Optional<TopologyCommand> due(
      Topology topology, Predicate<Split> canSpareSeeds, long nowNanos) {
    seenNanos
        .keySet()
        .retainAll(Stream.concat(topology.moves().stream(), topology.splits().stream()).toList());
    for (Reassignment move : topology.moves()) {
      if (move.isHanding() && isOlder(move, LONGEST_HANDING, nowNanos)) {
        return Optional.of(new TopologyCommand.WithdrawMove(move.id()));
      }
    }
    for (Split split : topology.splits()) {
      if (split.unseeded().isEmpty()
          || (isOlder(split, LONGEST_SEEDING, nowNanos) && canSpareSeeds.test(split))) {
        return Optional.of(new TopologyCommand.FinishSplit(split.id()));
      }
    }
    return Optional.empty();
  }

  private boolean isOlder(Record step, Duration limit, long nowNanos) {
    return nowNanos - seenNanos.computeIfAbsent(step, _ -> nowNanos) > limit.toNanos();
  }
}
