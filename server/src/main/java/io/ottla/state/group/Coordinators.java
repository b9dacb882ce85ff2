package io.ottla.state.group;

import io.ottla.state.group.GroupReply.MemberName;
import io.ottla.state.group.classic.ClassicCoordinator;
import io.ottla.state.group.classic.ClassicReply;
import io.ottla.state.group.classic.ClassicReply.Acknowledged;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.decision.Overlay;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import java.util.stream.Stream;

/**
 * The coordinators of all protocols, over the groups of one partition of {@code
 * __consumer_offsets}. A group follows one protocol at a time. It may change to another while it
 * has no active members, and keeps its commits.
 *
 * <p>Has one owner at a time, which calls it from one thread or under one lock.
 */
public final class Coordinators {
  private final HttpGroupCoordinator own;
  private final ClassicCoordinator classic;
  private final ConsumerCoordinator consumer;

  /** Creates coordinators with a bound on the heap that groups may take. */
  public Coordinators(GroupView applied, GroupMemoryLimit room) {
    Overlay groups = new Overlay(applied, room);
    this.classic = new ClassicCoordinator(groups, room);
    this.own = new HttpGroupCoordinator(applied, groups, room, classic::isInUse);
    this.consumer =
        new ConsumerCoordinator(groups, room, new ProtocolChange(groups, classic::isInUse));
  }

  /** The coordinator of Ottla's own protocol. */
  public HttpGroupCoordinator own() {
    return own;
  }

  /** The coordinator of Kafka's classic protocol. */
  public ClassicCoordinator classic() {
    return classic;
  }

  /** The coordinator of Kafka's consumer protocol. */
  public ConsumerCoordinator consumer() {
    return consumer;
  }

  /** Commits offsets of a member of one of Kafka's protocols, or of a client that is no member. */
  public Decision<ClassicReply<Acknowledged>> commit(
      ClassicRequest.Commit request, ExistingTopics topics, long nowMs) {
    return consumer.isInUse(request.group()) && request.generation() >= 0
        ? consumer.commit(request, nowMs)
        : classic.commit(request, topics, nowMs);
  }

  /** Answers as {@link #commit} would, but commits no offset. */
  public Decision<ClassicReply<Acknowledged>> mayCommit(
      ClassicRequest.Commit request, ExistingTopics topics, long nowMs) {
    var empty =
        new ClassicRequest.Commit(
            request.group(), request.caller(), request.generation(), new TreeMap<>());
    return consumer.isInUse(request.group()) && request.generation() >= 0
        ? consumer.commit(empty, request.offsets().keySet(), nowMs)
        : classic.commit(empty, topics, nowMs);
  }

  /**
   * Returns the times of the last requests of some members, whatever their protocols are. It leaves
   * out those that have sent none to these coordinators.
   */
  public Decision<Map<MemberName, Long>> lastSeenMs(Collection<MemberName> members, long nowMs) {
    Map<MemberName, Long> seen = new HashMap<>();
    for (MemberName member : members) {
      Stream.of(
              own.lastSeenMs(member, nowMs),
              classic.lastSeenMs(member.group(), member.memberId(), nowMs),
              consumer.lastSeenMs(member))
          .flatMapToLong(OptionalLong::stream)
          .max()
          .ifPresent(timeMs -> seen.put(member, timeMs));
    }
    return new Decision<>(List.of(), 0, new Decision.Granted<>(seen));
  }

  /** Applies the passing of time to the groups of Kafka's protocols. */
  public Decision<Acknowledged> tick(ExistingTopics topics, long nowMs, LongUnaryOperator ageMs) {
    Decision<Acknowledged> first = classic.tick(topics, nowMs, ageMs);
    Decision<Acknowledged> second = consumer.tick(topics, nowMs, ageMs);
    List<GroupRecord> records = new ArrayList<>(first.records());
    records.addAll(second.records());
    long sequence = Math.max(first.sequence(), second.sequence());
    return new Decision<>(records, sequence, second.outcome());
  }

  /**
   * Returns the time up to which a tick does nothing, unless a request comes or a topic changes.
   */
  public long dueMs(long nowMs) {
    return Math.min(own.dueMs(), Math.min(classic.dueMs(nowMs), consumer.dueMs(nowMs)));
  }

  /** Notes that all decisions up to this sequence are applied. */
  public void appliedUpTo(long sequence) {
    own.appliedUpTo(sequence);
  }

  /** Discards all decisions that are not applied, since they were refused. */
  public void refused() {
    own.refused();
    classic.drop();
    consumer.refused();
  }

  /** Ends the coordinators, which must not decide anything afterwards. */
  public void end() {
    own.end();
    classic.drop();
  }
}
