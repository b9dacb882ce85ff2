package io.ottla.system.groups;

import io.ottla.system.History;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Records the requests and responses of one consumer group's members, for verification at the end
 * of a test. The group must read a single topic without offset gaps.
 *
 * <p>All times come from one monotonic clock. A request takes effect at some point within its
 * {@link Span}, so it definitely precedes another request only if its response arrived before the
 * other was sent. Only definite violations are reported. Thread-safe.
 */
final class GroupHistory {
  /** Used in place of a response number if the request had no cursor. */
  static final int NO_CURSOR = -1;

  private final long sessionTimeout;
  private final List<Response> responses = new ArrayList<>();
  private final List<RequestSpan> incompletePolls = new ArrayList<>();
  private final List<Commit> commits = new ArrayList<>();
  private final List<OffsetObservation> observations = new ArrayList<>();
  private final List<RequestSpan> seeks = new ArrayList<>();
  private final List<Span> failovers = new ArrayList<>();

  /**
   * Creates an empty history.
   *
   * @param sessionTimeout how long an inactive member keeps its partitions, in the same unit as the
   *     recorded times
   */
  GroupHistory(long sessionTimeout) {
    this.sessionTimeout = sessionTimeout;
  }

  /** A time interval, inclusive at both ends. */
  record Span(long from, long to) {
    boolean overlaps(long otherFrom, long otherTo) {
      return from <= otherTo && otherFrom <= to;
    }
  }

  /** An event as a member received it. */
  record DeliveredEvent(int partition, long offset, String value) {}

  /** A member's partition assignment, as reported in a response. */
  record Assignment(int generation, Set<Integer> assigned, Set<Integer> revoking) {
    boolean owns(int partition) {
      return assigned.contains(partition) || revoking.contains(partition);
    }
  }

  /**
   * A join or poll response, or the events of a stream up to a cursor.
   *
   * @param number the index of this response in the history
   * @param base the number of the response whose cursor was sent, or {@link #NO_CURSOR}
   * @param assignment the member's assignment; empty for a stream, whose assignment can change
   *     without notice
   */
  record Response(
      int number,
      long consumer,
      Span time,
      int base,
      Optional<Assignment> assignment,
      List<DeliveredEvent> events) {}

  /**
   * A request for which only the consumer and the time are recorded: a seek, or a poll or stream
   * whose response was lost in full or in part.
   */
  record RequestSpan(long consumer, Span time) {}

  /** How a commit request specifies its offsets. */
  enum CommitType {
    POSITION,
    CURSOR,
    OFFSETS,
    RESET
  }

  /** The outcome of a commit, as seen by the client. */
  enum Outcome {
    ACKED,
    FAILED,
    UNKNOWN
  }

  /**
   * A commit request and its outcome.
   *
   * @param base the number of the response whose cursor was sent, or of the consumer's last
   *     response for a commit by position
   * @param requestedOffsets the explicit offsets in the request; empty if it had none
   */
  record Commit(
      long consumer,
      Span time,
      CommitType type,
      int base,
      Map<Integer, Long> requestedOffsets,
      Outcome outcome) {}

  /**
   * The committed offsets reported in a response.
   *
   * @param commit the commit that returned these offsets; empty for an offset fetch
   */
  record OffsetObservation(Span time, Optional<Commit> commit, Map<Integer, Long> committed) {}

  /** Records a response and returns its number. */
  synchronized int recordResponse(
      long consumer,
      Span time,
      int base,
      Optional<Assignment> assignment,
      List<DeliveredEvent> events) {
    responses.add(
        new Response(responses.size(), consumer, time, base, assignment, List.copyOf(events)));
    return responses.size() - 1;
  }

  synchronized void recordIncompletePoll(long consumer, Span time) {
    incompletePolls.add(new RequestSpan(consumer, time));
  }

  synchronized void recordCommit(Commit commit, Map<Integer, Long> committed) {
    commits.add(commit);
    if (commit.outcome() == Outcome.ACKED) {
      observations.add(
          new OffsetObservation(commit.time(), Optional.of(commit), Map.copyOf(committed)));
    }
  }

  synchronized void recordOffsetFetch(Span time, Map<Integer, Long> committed) {
    observations.add(new OffsetObservation(time, Optional.empty(), Map.copyOf(committed)));
  }

  /** Records a seek request, whether or not it succeeded. */
  synchronized void recordSeek(long consumer, Span time) {
    seeks.add(new RequestSpan(consumer, time));
  }

  /**
   * Records an interval in which the coordinator may have changed and lost the consumers'
   * positions.
   */
  synchronized void recordFailover(Span time) {
    failovers.add(time);
  }

  synchronized int commitCount(Outcome outcome) {
    return (int) commits.stream().filter(commit -> commit.outcome() == outcome).count();
  }

  synchronized int deliveredCount() {
    return responses.stream().mapToInt(response -> response.events().size()).sum();
  }

  /**
   * Checks the history against the consumer group guarantees and the produced events.
   *
   * @return a description of each violation; empty if there are none
   */
  synchronized List<String> findViolations(History produced) {
    CommitFloors floors = new CommitFloors(commits, observations, failovers);
    List<String> violations = new ArrayList<>(floors.findRegressions());
    violations.addAll(
        new OwnershipCheck(responses, incompletePolls, commits, observations).findViolations());
    violations.addAll(
        new DeliveryCheck(responses, incompletePolls, seeks, sessionTimeout, floors)
            .findViolations());
    violations.addAll(new ContentCheck(responses, lastCommitted()).findViolations(produced));
    return violations;
  }

  private Map<Integer, Long> lastCommitted() {
    return observations.stream()
        .reduce((first, second) -> first.time().from() > second.time().from() ? first : second)
        .map(OffsetObservation::committed)
        .orElse(Map.of());
  }
}
