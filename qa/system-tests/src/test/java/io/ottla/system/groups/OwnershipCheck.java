package io.ottla.system.groups;

import io.ottla.system.groups.GroupHistory.Assignment;
import io.ottla.system.groups.GroupHistory.Commit;
import io.ottla.system.groups.GroupHistory.CommitType;
import io.ottla.system.groups.GroupHistory.OffsetObservation;
import io.ottla.system.groups.GroupHistory.Outcome;
import io.ottla.system.groups.GroupHistory.RequestSpan;
import io.ottla.system.groups.GroupHistory.Response;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks partition ownership in a group history. Detects partitions with two owners in one
 * generation, generation regressions, and commits by members that no longer own the partition.
 */
final class OwnershipCheck {
  private final List<Response> responses;
  private final List<RequestSpan> incompletePolls;
  private final List<Commit> commits;
  private final List<OffsetObservation> observedOffsets;
  private final Map<GenerationPartition, Owner> owners = new HashMap<>();
  private final Map<Integer, Long> lastSendTimeByGeneration = new HashMap<>();
  private final List<String> violations = new ArrayList<>();

  /** A partition in one generation. */
  private record GenerationPartition(int generation, int partition) {}

  /** The consumer that owns a partition, and the time of the first response that showed this. */
  private record Owner(long consumer, long observedAt) {}

  OwnershipCheck(
      List<Response> responses,
      List<RequestSpan> incompletePolls,
      List<Commit> commits,
      List<OffsetObservation> observedOffsets) {
    this.responses = responses;
    this.incompletePolls = incompletePolls;
    this.commits = commits;
    this.observedOffsets = observedOffsets;
  }

  List<String> findViolations() {
    List<Response> byReceiveTime =
        responses.stream()
            .filter(response -> response.assignment().isPresent())
            .sorted(Comparator.comparingLong(response -> response.time().to()))
            .toList();
    byReceiveTime.forEach(this::recordOwners);
    findGenerationRegressions(byReceiveTime);
    observedOffsets.forEach(this::findCommitByNonOwner);
    commits.stream()
        .filter(commit -> commit.outcome() == Outcome.ACKED && commit.base() >= 0)
        .forEach(this::findCommitByFormerOwner);
    return violations;
  }

  private void recordOwners(Response response) {
    Assignment assignment = response.assignment().orElseThrow();
    lastSendTimeByGeneration.merge(assignment.generation(), response.time().from(), Math::max);
    Stream.concat(assignment.assigned().stream(), assignment.revoking().stream())
        .forEach(partition -> {
          GenerationPartition key = new GenerationPartition(assignment.generation(), partition);
          Owner owner = new Owner(response.consumer(), response.time().to());
          Owner other = owners.putIfAbsent(key, owner);
          if (other != null && other.consumer() != owner.consumer()) {
            violations.add(
                "overlap: partition %d in generation %d belongs to %d and to %d"
                    .formatted(partition, key.generation(), other.consumer(), owner.consumer()));
          }
        });
  }

  private void findGenerationRegressions(List<Response> byReceiveTime) {
    List<Response> bySendTime =
        byReceiveTime.stream()
            .sorted(Comparator.comparingLong(response -> response.time().from()))
            .toList();
    Optional<Response> highest = Optional.empty();
    Set<Response> reported = new HashSet<>();
    int next = 0;
    for (Response response : bySendTime) {
      while (next < byReceiveTime.size()
          && byReceiveTime.get(next).time().to() < response.time().from()) {
        Response earlier = byReceiveTime.get(next++);
        if (highest.isEmpty() || generation(highest.get()) < generation(earlier)) {
          highest = Optional.of(earlier);
        }
      }
      if (highest.isPresent()
          && generation(response) < generation(highest.get())
          && reported.add(highest.get())) {
        violations.add(
            ("generation regression: consumer %d received generation %d at %s after consumer %d"
                    + " received generation %d at %s")
                .formatted(
                    response.consumer(),
                    generation(response),
                    response.time(),
                    highest.get().consumer(),
                    generation(highest.get()),
                    highest.get().time()));
      }
    }
  }

  private static int generation(Response response) {
    return response.assignment().orElseThrow().generation();
  }

  /**
   * Reports a commit if another member owned the partition in a generation that was current both
   * before and after the commit.
   */
  private void findCommitByNonOwner(OffsetObservation observation) {
    if (observation.commit().isEmpty() || observation.commit().get().type() == CommitType.RESET) {
      return;
    }
    Commit commit = observation.commit().get();
    for (int partition : observation.committed().keySet()) {
      lastSendTimeByGeneration.forEach((generation, lastSendTime) -> {
        Owner owner = owners.get(new GenerationPartition(generation, partition));
        if (owner != null
            && owner.consumer() != commit.consumer()
            && owner.observedAt() < commit.time().from()
            && lastSendTime > commit.time().to()) {
          violations.add(zombieCommitMessage(commit, partition, owner.consumer(), generation));
        }
      });
    }
  }

  /**
   * Reports a commit if another member has owned the partition since the poll response on which the
   * commit is based.
   */
  private void findCommitByFormerOwner(Commit commit) {
    Response base = responses.get(commit.base());
    if (commit.type() == CommitType.POSITION && !determinesPosition(base, commit)) {
      return;
    }
    Set<Integer> reported = new HashSet<>();
    for (int partition : deliveredPartitions(base)) {
      for (Response other : responses) {
        if (other.consumer() != commit.consumer()
            && other.time().to() < commit.time().from()
            && other.assignment().filter(assignment -> assignment.owns(partition)).isPresent()
            && isLater(other, base)
            && reported.add(partition)) {
          int generation = generation(other);
          violations.add(zombieCommitMessage(commit, partition, other.consumer(), generation));
        }
      }
    }
  }

  /**
   * Returns whether the coordinator's position for the consumer must be that of {@code base}. A
   * stream, or a poll whose response was lost, may have advanced it further.
   */
  private boolean determinesPosition(Response base, Commit commit) {
    return base.assignment().isPresent()
        && incompletePolls.stream()
            .noneMatch(poll ->
                poll.consumer() == commit.consumer()
                    && poll.time().to() >= base.time().from()
                    && poll.time().from() <= commit.time().to());
  }

  /** Returns the partitions that the response's position or cursor is certain to cover. */
  private static Set<Integer> deliveredPartitions(Response base) {
    Set<Integer> partitions = new HashSet<>();
    base.events().forEach(event -> partitions.add(event.partition()));
    return partitions;
  }

  private static boolean isLater(Response other, Response base) {
    boolean hasHigherGeneration =
        base.assignment().isPresent() && generation(other) > generation(base);
    return hasHigherGeneration || other.time().from() > base.time().to();
  }

  private static String zombieCommitMessage(
      Commit commit, int partition, long owner, int generation) {
    return "zombie commit: %d committed partition %d by %s, which %d owned in generation %d"
        .formatted(commit.consumer(), partition, commit.type(), owner, generation);
  }
}
