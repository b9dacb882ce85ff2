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
 */
final class GroupChapter {
  private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(2);

  /**
   * Session timeout for the members that keep polling, long enough not to expire on a busy machine.
   */
  private static final Duration LONG_SESSION_TIMEOUT = Duration.ofSeconds(30);

  private static final Duration MAX_REBALANCE_DELAY = SESSION_TIMEOUT.plusSeconds(2);
  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int SMALL_POLL = 10;
  private static final int LARGE_POLL = 100;

  private final BalancedTopic topic;
  private final Report report;
  private final Map<EventPosition, Integer> deliveryCounts = new HashMap<>();

  GroupChapter(BalancedTopic topic, Report report) {
    this.topic = topic;
    this.report = report;
  }

  private record EventPosition(int partition, long offset) {
    static EventPosition of(Delivery delivery) {
      return new EventPosition(delivery.partition(), delivery.offset());
    }
  }

  void run() throws IOException, InterruptedException {
    report.chapter("A group of three consumers reads " + topic.published() + " events");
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
    Set<EventPosition> uncommitted = new HashSet<>();
    while (uncommitted.isEmpty()) {
      List<Delivery> lastBatch = stalled.poll(SMALL_POLL);
      recordDeliveries(lastBatch);
      lastBatch.forEach(delivery -> uncommitted.add(EventPosition.of(delivery)));
    }
    double seconds = readUntil(others, LARGE_POLL, () -> isBalanced(others, 3));
    report.line(
        "consumer %d stops polling with %d uncommitted events"
            .formatted(stalled.id(), uncommitted.size()));
    printAssignments(others);
    report.check(
        isBalanced(others, 3) && seconds <= MAX_REBALANCE_DELAY.toMillis() / 1e3,
        "the others take over all six partitions after %.1f s (session timeout: %d s)"
            .formatted(seconds, SESSION_TIMEOUT.toSeconds()),
        assignments(others));
    readUntil(others, LARGE_POLL, () -> deliveryCounts.size() == topic.published());
    return uncommitted;
  }

  private void checkDeliveries(Set<EventPosition> uncommitted) {
    report.check(
        deliveryCounts.size() == topic.published(),
        "all " + topic.published() + " events were delivered",
        deliveryCounts.size());
    Set<EventPosition> redelivered = new HashSet<>();
    deliveryCounts.forEach(
        (position, count) -> {
          if (count > 1) {
            redelivered.add(position);
          }
        });
    report.check(
        redelivered.equals(uncommitted),
        "exactly the " + uncommitted.size() + " uncommitted events were redelivered",
        redelivered);
  }

  /**
   * Polls with each member in turn until {@code isDone} returns true, for at most 30 s. Returns the
   * elapsed seconds.
   */
  private double readUntil(List<Member> members, int maxEvents, BooleanSupplier isDone)
      throws IOException, InterruptedException {
    long startedNanos = System.nanoTime();
    while (!isDone.getAsBoolean() && System.nanoTime() - startedNanos < TIMEOUT.toNanos()) {
      for (Member member : members) {
        List<Delivery> deliveries = member.poll(maxEvents);
        recordDeliveries(deliveries);
        if (!deliveries.isEmpty()) {
          member.commit();
        }
      }
    }
    return (System.nanoTime() - startedNanos) / 1e9;
  }

  private void recordDeliveries(List<Delivery> deliveries) {
    deliveries.forEach(
        delivery -> deliveryCounts.merge(EventPosition.of(delivery), 1, Integer::sum));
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
    members.forEach(
        member ->
            report.line("consumer %d   partitions %s".formatted(member.id(), member.assignment())));
  }
}
