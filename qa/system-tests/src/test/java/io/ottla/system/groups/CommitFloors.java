package io.ottla.system.groups;

import io.ottla.system.groups.GroupHistory.Commit;
import io.ottla.system.groups.GroupHistory.OffsetObservation;
import io.ottla.system.groups.GroupHistory.Outcome;
import io.ottla.system.groups.GroupHistory.Span;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Computes lower bounds (floors) on committed offsets over time. Once observed, a committed offset
 * is a lower bound, unless a commit with explicit offsets may have lowered it since. Immutable.
 */
final class CommitFloors {
  private final List<ExplicitCommit> explicitCommits;
  private final List<OffsetObservation> observations;
  private final Map<Integer, List<OffsetSample>> samplesByPartition = new HashMap<>();

  /** One observation of a partition's committed offset. */
  private record OffsetSample(Span time, long offset) {}

  /**
   * A commit with explicit offsets, which may have taken effect at any point within {@code time}.
   */
  private record ExplicitCommit(Span time, Map<Integer, Long> offsets) {
    boolean mayLower(int partition, OffsetSample sample, long until) {
      return offsets.containsKey(partition)
          && time.from() <= until
          && time.to() >= sample.time().from();
    }
  }

  CommitFloors(List<Commit> commits, List<OffsetObservation> observations, List<Span> failovers) {
    this.explicitCommits =
        commits.stream()
            .filter(commit ->
                commit.outcome() != Outcome.FAILED && !commit.requestedOffsets().isEmpty())
            .map(commit -> toExplicitCommit(commit, failovers))
            .toList();
    this.observations = observations;
    for (OffsetObservation observation : observations) {
      observation
          .committed()
          .forEach((partition, offset) ->
              samplesByPartition
                  .computeIfAbsent(partition, _ -> new ArrayList<>())
                  .add(new OffsetSample(observation.time(), offset)));
    }
    samplesByPartition
        .values()
        .forEach(samples -> samples.sort(Comparator.comparingLong(sample -> sample.time().to())));
  }

  /**
   * Determines when a commit may have taken effect. A commit with an unknown outcome is resolved by
   * the end of the next failover at the latest.
   */
  private static ExplicitCommit toExplicitCommit(Commit commit, List<Span> failovers) {
    long end = commit.time().to();
    if (commit.outcome() == Outcome.UNKNOWN) {
      long requestEnd = end;
      end =
          failovers.stream()
              .mapToLong(Span::to)
              .filter(failoverEnd -> failoverEnd >= requestEnd)
              .min()
              .orElse(Long.MAX_VALUE);
    }
    return new ExplicitCommit(new Span(commit.time().from(), end), commit.requestedOffsets());
  }

  /**
   * Returns a lower bound on the partition's committed offset that holds from {@code from} to
   * {@code until}, or 0 if there is no earlier observation.
   */
  long floor(int partition, long from, long until) {
    long floor = 0;
    for (OffsetSample sample : samplesByPartition.getOrDefault(partition, List.of())) {
      if (sample.time().to() >= from) {
        break;
      }
      if (sample.offset() > floor) {
        floor = Math.max(floor, lowestOffsetSince(sample, partition, until));
      }
    }
    return floor;
  }

  private long lowestOffsetSince(OffsetSample sample, int partition, long until) {
    return explicitCommits.stream()
        .filter(commit -> commit.mayLower(partition, sample, until))
        .mapToLong(commit -> commit.offsets().get(partition))
        .reduce(sample.offset(), Math::min);
  }

  /** Returns a violation for each observed committed offset that is below its lower bound. */
  List<String> findRegressions() {
    List<String> violations = new ArrayList<>();
    for (OffsetObservation observation : observations) {
      observation
          .committed()
          .forEach((partition, offset) -> {
            long floor = floor(partition, observation.time().from(), observation.time().to());
            if (offset < floor) {
              violations.add(
                  "commit regression: partition %d shows %d after %d was committed"
                      .formatted(partition, offset, floor));
            }
          });
    }
    return violations;
  }
}
