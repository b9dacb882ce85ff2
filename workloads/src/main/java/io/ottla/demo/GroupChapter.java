package io.ottla.demo;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;

/**
 * Demonstrates rebalancing in a consumer group of three: one member stops polling and later
 * rejoins, and another leaves. Members commit after every poll, except for the last poll before the
 * stall. Not thread-safe.
 *
 * <p>On a busy machine, the short session of the third member can also expire while it is polling.
 * It then rejoins, and the events of a rejected commit may be redelivered.
 */
final class GroupChapter {
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(2);

  /** Session timeout for the members that keep polling: the longest that the server allows. */
  private static final Duration LONG_SESSION_TIMEOUT = Duration.ofHours(1);

  private static final int SMALL_POLL = 10;
  private static final int LARGE_POLL = 100;

  private final BalancedTopic topic;
  private final Report report;
  private final List<Earthquake> earthquakes;
  private final Map<EventPosition, Integer> deliveryCounts = new HashMap<>();
  private final Set<EventPosition> rejectedCommits = new HashSet<>();

  GroupChapter(BalancedTopic topic, Report report, List<Earthquake> earthquakes) {
    this.topic = topic;
    this.report = report;
    this.earthquakes = earthquakes;
  }

  private record EventPosition(int partition, long offset) {
    static EventPosition of(Delivery delivery) {
      return new EventPosition(delivery.partition(), delivery.offset());
    }
  }

  void run() throws IOException, InterruptedException {
    report.chapter("A group of three consumers reads " + earthquakes.size() + " events");
    topic.publish(earthquakes);
    Member first = Member.join(topic.target(), "readers", LONG_SESSION_TIMEOUT);
    Member second = Member.join(topic.target(), "readers", LONG_SESSION_TIMEOUT);
    Member third = Member.join(topic.target(), "readers", SESSION_TIMEOUT);
    List<Member> members = List.of(first, second, third);
    readUntil(members, SMALL_POLL, () -> isBalanced(members, 2));
    printAssignments(members);
    report.check(
        isBalanced(members, 2),
        "each member is assigned two of the six partitions",
        assignments(members));
    Set<EventPosition> uncommitted = expireSession(third, List.of(first, second));
    readUntil(members, LARGE_POLL, () -> isBalanced(members, 2));
    report.check(
        isBalanced(members, 2),
        "the consumer rejoins: two partitions each again",
        assignments(members));
    second.leave();
    List<Member> remaining = List.of(first, third);
    double seconds = readUntil(remaining, LARGE_POLL, () -> isBalanced(remaining, 3));
    report.check(
        isBalanced(remaining, 3),
        "another consumer leaves: three partitions each, after %.1f s".formatted(seconds),
        assignments(remaining));
    checkDeliveries(uncommitted);
    first.leave();
    third.leave();
  }

  /**
   * Stops polling with one member until the others take over its partitions. Returns the events of
   * its last poll, which it does not commit.
   */
  private Set<EventPosition> expireSession(Member stalled, List<Member> others)
      throws IOException, InterruptedException {
    Set<EventPosition> uncommitted = pollWithoutCommit(stalled, others);
    double seconds = readUntil(others, LARGE_POLL, () -> isBalanced(others, 3));
    report.line(
        "consumer %d stops polling with %d uncommitted events"
            .formatted(stalled.id(), uncommitted.size()));
    printAssignments(others);
    report.check(
        isBalanced(others, 3),
        "the others take over all six partitions after %.1f s (session timeout: %d s)"
            .formatted(seconds, SESSION_TIMEOUT.toSeconds()),
        assignments(others));
    readUntil(others, LARGE_POLL, () -> isAllDelivered() && redelivered().containsAll(uncommitted));
    return uncommitted;
  }

  /**
   * Returns the next events of a member. If its session has expired, the others must poll to
   * release its partitions, and may read all remaining events.
   */
  private Set<EventPosition> pollWithoutCommit(Member member, List<Member> others)
      throws IOException, InterruptedException {
    Wait wait = new Wait();
    while (!wait.hasExpired()) {
      Set<EventPosition> events = poll(member, SMALL_POLL);
      if (!events.isEmpty()) {
        return events;
      }
      pollAndCommit(others, SMALL_POLL);
      if (isAllDelivered()) {
        topic.publish(earthquakes.subList(0, BalancedTopic.PARTITIONS));
      }
    }
    throw new IOException("consumer " + member.id() + " received no events for " + Wait.TIMEOUT);
  }

  private boolean isAllDelivered() {
    return deliveryCounts.size() == topic.published();
  }

  private Set<EventPosition> redelivered() {
    Set<EventPosition> redelivered = new HashSet<>(deliveryCounts.keySet());
    redelivered.removeIf(position -> deliveryCounts.get(position) == 1);
    return redelivered;
  }

  private void checkDeliveries(Set<EventPosition> uncommitted) {
    report.check(
        isAllDelivered(),
        "all " + topic.published() + " events were delivered",
        deliveryCounts.size());
    Set<EventPosition> redelivered = redelivered();
    Set<EventPosition> expected = new HashSet<>(rejectedCommits);
    expected.retainAll(redelivered);
    expected.addAll(uncommitted);
    report.check(
        redelivered.equals(expected),
        "exactly the " + expected.size() + " uncommitted events were redelivered",
        redelivered);
  }

  /**
   * Polls with each member in turn until {@code isDone} returns true or the wait expires. Returns
   * the elapsed seconds.
   */
  private double readUntil(List<Member> members, int maxEvents, BooleanSupplier isDone)
      throws IOException, InterruptedException {
    Wait wait = new Wait();
    while (!isDone.getAsBoolean() && !wait.hasExpired()) {
      pollAndCommit(members, maxEvents);
    }
    return wait.elapsedSeconds();
  }

  private void pollAndCommit(List<Member> members, int maxEvents)
      throws IOException, InterruptedException {
    for (Member member : members) {
      Set<EventPosition> events = poll(member, maxEvents);
      if (!events.isEmpty() && !member.commit()) {
        if (!member.sessionTimeout().equals(SESSION_TIMEOUT)) {
          throw new IOException("consumer " + member.id() + " lost its partitions while polling");
        }
        rejectedCommits.addAll(events);
      }
    }
  }

  private Set<EventPosition> poll(Member member, int maxEvents)
      throws IOException, InterruptedException {
    Set<EventPosition> events = new HashSet<>();
    for (Delivery delivery : member.poll(maxEvents)) {
      EventPosition position = EventPosition.of(delivery);
      deliveryCounts.merge(position, 1, Integer::sum);
      events.add(position);
    }
    return events;
  }

  /**
   * Returns whether all partitions are assigned, each member has {@code partitionsEach} of them,
   * and none is being revoked.
   */
  private static boolean isBalanced(List<Member> members, int partitionsEach) {
    Set<Integer> assigned = new TreeSet<>();
    members.forEach(member -> assigned.addAll(member.assignment()));
    return assigned.size() == BalancedTopic.PARTITIONS
        && members.stream()
            .allMatch(
                member -> member.assignment().size() == partitionsEach && !member.isRevoking());
  }

  private static List<Set<Integer>> assignments(List<Member> members) {
    return new ArrayList<>(members.stream().map(Member::assignment).toList());
  }

  private void printAssignments(List<Member> members) {
    members.forEach(member ->
        report.line("consumer %d   partitions %s".formatted(member.id(), member.assignment())));
  }
}
