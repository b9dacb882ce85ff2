package io.ottla.state.group;

import io.ottla.state.group.GroupReply.MemberName;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.classic.ClassicGroupError;
import io.ottla.state.group.classic.ClassicReply;
import io.ottla.state.group.classic.ClassicReply.Acknowledged;
import io.ottla.state.group.classic.ClassicReply.Ready;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.Draft;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.decision.Memberships;
import io.ottla.state.group.decision.Overlay;
import io.ottla.state.group.decision.UnusedGroups;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupHeader;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.Member.Ownership;
import io.ottla.state.group.model.Member.Subscription;
import io.ottla.state.group.model.StartFrom;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongUnaryOperator;

/**
 * Decides for groups of Kafka's consumer protocol (KIP-848). Members only send heartbeats, and the
 * coordinator shares out the partitions as in Ottla's own groups.
 *
 * <p>Always true of the decided groups: a partition has one owner. An active owner loses a
 * partition only after it was told to let go and has said that it did. Only owners commit.
 *
 * <p>Has one owner at a time, which calls it from one thread or under one lock. Uses no I/O and no
 * clock.
 */
public final class ConsumerCoordinator {
  /** The time between two heartbeats of a member. */
  public static final int HEARTBEAT_MS = 2_000;

  /** The time for which a member may be silent, as Kafka has it. */
  static final long SESSION_MS = 45_000;

  private static final int MOST_MEMBERS = 1_000;
  private static final long SWEEP_EVERY_MS = 30_000;

  private final Overlay groups;
  private final GroupMemoryLimit room;
  private final ProtocolChange protocols;
  private final Map<String, Map<String, ConsumerSession>> sessions = new HashMap<>();
  private final BalancedGroups balanced = new BalancedGroups();
  private long sweptAtMs = Long.MIN_VALUE;
  private long sweptTopics = Long.MIN_VALUE;

  ConsumerCoordinator(Overlay groups, GroupMemoryLimit room, ProtocolChange protocols) {
    this.groups = groups;
    this.room = room;
    this.protocols = protocols;
  }

  /** Takes a member's heartbeat, by which it also joins, changes and leaves. */
  public Decision<ClassicReply<ConsumerHeartbeatResult>> heartbeat(
      ConsumerRequest request, ExistingTopics topics, long nowMs) {
    Draft draft = groups.draft(request.group());
    if (!isOwn(draft.group()) && request.epoch() == ConsumerRequest.JOINS) {
      if (protocols.activeRefusal(draft.group()).isPresent()) {
        return refused(ClassicGroupError.INCONSISTENT_PROTOCOL);
      }
      Memberships.takeOver(draft, GroupHeader.CONSUMER, nowMs);
    }
    Optional<ClassicGroupError> refusal =
        isOwn(draft.group())
            ? refusal(draft.group(), request)
            : Optional.of(ClassicGroupError.UNKNOWN_MEMBER);
    if (refusal.isPresent()) {
      return refused(refusal.get());
    }
    if (request.epoch() < 0) {
      return leave(draft, request, topics);
    }
    boolean isMatched = request.matches().pattern().equals(request.patternIn(draft.group()));
    if (!isMatched || (request.epoch() > 0 && !knowsPartitionsOf(request))) {
      if (request.epoch() > 0) {
        session(request.group(), request.memberId(), nowMs).touch(nowMs);
      }
      return refused(ClassicGroupError.STATE_UNKNOWN);
    }
    Member member = member(draft, request, nowMs);
    boolean isJoining = request.epoch() == ConsumerRequest.JOINS;
    boolean isChanged = !draft.group().member(member.id()).equals(Optional.of(member));
    if (isChanged) {
      Memberships.create(draft, nowMs);
      draft.put(member);
    }
    ConsumerSession session = session(request.group(), member.id(), nowMs);
    session.beat(request, nowMs);
    boolean hasLetGo = release(draft, member, session);
    if (isChanged || hasLetGo || !balanced.contains(request.group(), topics)) {
      balanced.balance(draft, topics);
    }
    if ((isJoining || isChanged) && isTooLarge(draft)) {
      end(request.group(), member.id());
      balanced.forget(request.group());
      return refused(ClassicGroupError.GROUP_FULL);
    }
    Membership now =
        Membership.of(draft.group().generation(), draft.group().member(member.id()).orElseThrow());
    session.isSettled(now.revoking().isEmpty(), nowMs);
    boolean isFull = isJoining || request.owned().isPresent();
    Optional<Set<TopicPartition>> assigned =
        session.tell(new TreeSet<>(now.assigned().keySet()), isFull);
    return decide(draft, new Ready<>(new ConsumerHeartbeatResult(now.generation(), assigned)));
  }

  /** A pattern may stand for more topics than one record holds. */
  private boolean isTooLarge(Draft draft) {
    return GroupChecks.tooLarge(draft, room).isPresent()
        || !draft.records().stream().allMatch(GroupSize::fits);
  }

  /**
   * Returns whether it is known what the member owns. A new coordinator does not know it until the
   * member has said it again.
   */
  private boolean knowsPartitionsOf(ConsumerRequest request) {
    ConsumerSession session =
        sessions.getOrDefault(request.group(), Map.of()).get(request.memberId());
    return request.owned().isPresent() || (session != null && session.knowsPartitions());
  }

  private static boolean isOwn(Group group) {
    return group
        .header()
        .filter(header -> header.protocol().equals(GroupHeader.CONSUMER))
        .isPresent();
  }

  private static Optional<ClassicGroupError> refusal(Group group, ConsumerRequest request) {
    Optional<Member> holder = ofInstance(group, request.metadata().instanceId());
    boolean isJoining = request.epoch() == ConsumerRequest.JOINS;
    if (holder.isPresent() && !holder.get().id().equals(request.memberId())) {
      if (!isJoining) {
        return Optional.of(ClassicGroupError.FENCED_INSTANCE);
      }
      return ConsumerMetadata.of(holder.get()).isAway()
          ? Optional.empty()
          : Optional.of(ClassicGroupError.UNRELEASED_INSTANCE);
    }
    if (isJoining) {
      return group.members().size() >= MOST_MEMBERS && group.member(request.memberId()).isEmpty()
          ? Optional.of(ClassicGroupError.GROUP_FULL)
          : Optional.empty();
    }
    if (group.member(request.memberId()).isEmpty()) {
      return Optional.of(ClassicGroupError.UNKNOWN_MEMBER);
    }
    return request.epoch() > group.generation()
        ? Optional.of(ClassicGroupError.FENCED_EPOCH)
        : Optional.empty();
  }

  private static Optional<Member> ofInstance(Group group, Optional<String> instance) {
    return instance.isEmpty()
        ? Optional.empty()
        : group.members().values().stream()
            .filter(member -> ConsumerMetadata.of(member).instanceId().equals(instance))
            .findFirst();
  }

  /** Returns the member as it is after the request. One that joins owns nothing. */
  private Member member(Draft draft, ConsumerRequest request, long nowMs) {
    Optional<Member> known = draft.group().member(request.memberId());
    boolean isJoining = request.epoch() == ConsumerRequest.JOINS;
    List<String> names =
        request.topics().or(() -> known.map(ConsumerMetadata::namedTopics)).orElse(List.of());
    List<String> topics = new ArrayList<>(names);
    topics.addAll(request.matches().topics());
    ConsumerMetadata before =
        isJoining ? request.metadata() : ConsumerMetadata.of(known.orElseThrow());
    String metadata = before.reading(request.matches().pattern(), names).toJson();
    Subscription subscription = new Subscription(topics, StartFrom.LATEST, SESSION_MS, false);
    if (!isJoining) {
      return known.orElseThrow().withSubscription(subscription).withMetadata(metadata);
    }
    sessions.getOrDefault(request.group(), new HashMap<>()).remove(request.memberId());
    Optional<Member> former = ofInstance(draft.group(), request.metadata().instanceId());
    former
        .filter(member -> !member.id().equals(request.memberId()))
        .ifPresent(
            member -> {
              draft.add(new GroupRecord.MemberRemoved(request.group(), member.id()));
              end(request.group(), member.id());
            });
    return new Member(
        request.memberId(),
        GroupHeader.CONSUMER,
        subscription,
        true,
        nowMs,
        former
            .filter(member -> ConsumerMetadata.of(member).isAway())
            .map(Member::owned)
            .orElseGet(TreeMap::new),
        metadata,
        Map.of());
  }

  /** Takes the partitions from the member of which it has let go. */
  private static boolean release(Draft draft, Member member, ConsumerSession session) {
    List<TopicPartition> released =
        Membership.of(0, member).revoking().keySet().stream().filter(session::hasLetGo).toList();
    if (!released.isEmpty()) {
      draft.put(Memberships.without(member, released));
    }
    return !released.isEmpty();
  }

  private Decision<ClassicReply<ConsumerHeartbeatResult>> leave(
      Draft draft, ConsumerRequest request, ExistingTopics topics) {
    Member member = draft.group().member(request.memberId()).orElseThrow();
    boolean comesBack =
        request.epoch() == ConsumerRequest.GOES_AWAY
            && ConsumerMetadata.of(member).instanceId().isPresent();
    if (comesBack) {
      ConsumerMetadata away = ConsumerMetadata.of(member).away(true);
      draft.put(member.withMetadata(away.toJson()));
    } else {
      draft.add(new GroupRecord.MemberRemoved(request.group(), member.id()));
      end(request.group(), member.id());
      balanced.balance(draft, topics);
    }
    return decide(
        draft, new Ready<>(new ConsumerHeartbeatResult(request.epoch(), Optional.empty())));
  }

  /** Commits a member's offsets in partitions that it owns. */
  public Decision<ClassicReply<Acknowledged>> commit(ClassicRequest.Commit request, long nowMs) {
    return commit(request, request.offsets().keySet(), nowMs);
  }

  /** Commits if the member owns these partitions. */
  Decision<ClassicReply<Acknowledged>> commit(
      ClassicRequest.Commit request, Set<TopicPartition> partitions, long nowMs) {
    Draft draft = groups.draft(request.group());
    Optional<Member> member = draft.group().member(request.caller().memberId());
    if (member.isEmpty()) {
      return refused(ClassicGroupError.UNKNOWN_MEMBER);
    }
    for (TopicPartition partition : partitions) {
      Ownership owned = member.get().owned().get(partition);
      if (owned == null || request.generation() < owned.epoch()) {
        return refused(ClassicGroupError.STALE_EPOCH); // perhaps of an earlier ownership
      }
    }
    session(request.group(), member.get().id(), nowMs).touch(nowMs);
    List<GroupRecord> records = new ArrayList<>();
    request
        .offsets()
        .forEach((p, offset) -> records.add(new GroupRecord.OffsetSet(request.group(), p, offset)));
    draft.addAll(records);
    return GroupChecks.tooLarge(draft, room).isPresent()
        ? refused(ClassicGroupError.GROUP_FULL)
        : decide(draft, new Ready<>(new Acknowledged()));
  }

  /** Returns whether a group follows this protocol and has members. */
  boolean isInUse(String name) {
    return groups.group(name).filter(group -> isOwn(group) && group.hasActiveMembers()).isPresent();
  }

  /**
   * Applies the passing of time: ends sessions, adapts groups to their topics, and forgets unused
   * groups. To be called a few times a second.
   *
   * @param ageMs gives the age of a time in the log, as far as that time is trusted
   */
  public Decision<Acknowledged> tick(ExistingTopics topics, long nowMs, LongUnaryOperator ageMs) {
    boolean sweeps =
        sweptAtMs == Long.MIN_VALUE
            || sweptTopics != topics.version()
            || nowMs - sweptAtMs > SWEEP_EVERY_MS;
    List<Group> passed = new ArrayList<>();
    if (sweeps) {
      sweptAtMs = nowMs;
      sweptTopics = topics.version();
      groups.groups().stream().filter(ConsumerCoordinator::isOwn).forEach(passed::add);
      balanced.keepOnly(passed);
      forgetStrangers(passed);
    } else {
      sessions.keySet().forEach(name -> groups.group(name).ifPresent(passed::add));
    }
    List<GroupRecord> records = new ArrayList<>();
    long sequence = 0;
    for (Group group : passed) {
      Draft draft = new Draft(group);
      for (Member member : isOwn(group) ? group.members().values() : List.<Member>of()) {
        if (session(group.name(), member.id(), nowMs).isOver(member, nowMs)) {
          draft.add(new GroupRecord.MemberRemoved(group.name(), member.id()));
          end(group.name(), member.id());
        }
      }
      if (!draft.records().isEmpty() || (sweeps && !balanced.contains(group.name(), topics))) {
        balanced.balance(draft, topics);
      }
      if (sweeps) {
        UnusedGroups.forget(draft, draft.group().members().isEmpty(), topics, nowMs, ageMs);
      }
      if (!draft.records().isEmpty()) {
        sequence = groups.take(draft);
        records.addAll(draft.records());
      }
    }
    return new Decision<>(records, sequence, new Decision.Granted<>(new Acknowledged()));
  }

  /** Returns the time of the next sweep, or now while there are members. */
  long dueMs(long nowMs) {
    return sessions.isEmpty() ? sweptAtMs + SWEEP_EVERY_MS : nowMs;
  }

  /** Returns the time of the member's last heartbeat; empty if there was none here. */
  OptionalLong lastSeenMs(MemberName member) {
    ConsumerSession session =
        sessions.getOrDefault(member.group(), Map.of()).get(member.memberId());
    return session == null ? OptionalLong.empty() : OptionalLong.of(session.lastSeenMs());
  }

  /**
   * Forgets what depends on decisions, since some were refused. The members have to say again what
   * they own. The times of their last heartbeats count on, or a silent member could stay for ever.
   */
  void refused() {
    sessions
        .values()
        .forEach(
            ofGroup ->
                ofGroup.replaceAll((_, session) -> new ConsumerSession(session.lastSeenMs())));
    balanced.clear();
    sweptAtMs = Long.MIN_VALUE;
  }

  /** Forgets the sessions of members that are in no group, as their joining was refused. */
  private void forgetStrangers(Collection<Group> present) {
    Map<String, Group> byName = new HashMap<>();
    present.forEach(group -> byName.put(group.name(), group));
    sessions.keySet().retainAll(byName.keySet());
    sessions.forEach(
        (name, ofGroup) -> ofGroup.keySet().retainAll(byName.get(name).members().keySet()));
    sessions.values().removeIf(Map::isEmpty);
  }

  private ConsumerSession session(String group, String memberId, long nowMs) {
    return sessions
        .computeIfAbsent(group, _ -> new HashMap<>())
        .computeIfAbsent(memberId, _ -> new ConsumerSession(nowMs));
  }

  private void end(String group, String memberId) {
    Map<String, ConsumerSession> ofGroup = sessions.getOrDefault(group, new HashMap<>());
    ofGroup.remove(memberId);
    if (ofGroup.isEmpty()) {
      sessions.remove(group);
      balanced.forget(group);
    }
  }

  private <T> Decision<T> decide(Draft draft, T value) {
    return new Decision<>(draft.records(), groups.take(draft), new Decision.Granted<>(value));
  }

  private static <T> Decision<ClassicReply<T>> refused(ClassicGroupError refusal) {
    return new Decision<>(List.of(), 0, new Decision.Granted<>(ClassicReply.refused(refusal)));
  }
}
