package io.ottla.state.group;

import io.ottla.state.group.ConsumerDescription.Phase;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupReply.Membership;
import io.ottla.state.group.classic.ClassicRequest;
import io.ottla.state.group.classic.KafkaGroupError;
import io.ottla.state.group.classic.KafkaGroupReply;
import io.ottla.state.group.classic.KafkaGroupReply.Acknowledged;
import io.ottla.state.group.classic.KafkaGroupReply.LeaveResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ready;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.decision.GroupError;
import io.ottla.state.group.decision.GroupExpiration;
import io.ottla.state.group.decision.GroupOverlay;
import io.ottla.state.group.decision.Memberships;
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
import java.util.UUID;
import java.util.function.LongUnaryOperator;

/**
 * The coordinator for groups that use the Kafka consumer protocol (KIP-848). Members only send
 * heartbeats, and the coordinator moves partitions in the same way as for HTTP groups.
 *
 * <p>Invariants, which also hold for decisions that are not yet applied: a partition has at most
 * one owner; an active owner loses a partition only after acknowledging its revocation; and only
 * the owner can commit its offset.
 *
 * <p>Not thread-safe. Does no I/O and reads no clock.
 */
public final class ConsumerCoordinator {
  /** The interval at which members must send heartbeats. */
  public static final int HEARTBEAT_INTERVAL_MS = 2_000;

  /** The session timeout, equal to Kafka's default. */
  static final long SESSION_TIMEOUT_MS = 45_000;

  private static final int MAX_MEMBERS = 1_000;
  private static final long SWEEP_INTERVAL_MS = 30_000;

  private final GroupOverlay groups;
  private final ProtocolConverter converter;
  private final Map<String, Map<String, ConsumerSession>> sessions = new HashMap<>();
  private final RebalanceTracker rebalances = new RebalanceTracker();
  private long lastSweepMs = Long.MIN_VALUE;
  private long lastSweepTopicsVersion = Long.MIN_VALUE;

  ConsumerCoordinator(GroupOverlay groups, ProtocolConverter converter) {
    this.groups = groups;
    this.converter = converter;
  }

  /**
   * Handles a ConsumerGroupHeartbeat request, which members also use to join, change their
   * subscription and leave.
   */
  public Decision<KafkaGroupReply<ConsumerHeartbeatResult>> heartbeat(
      ConsumerRequest request, ExistingTopics topics, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    if (!isConsumerGroup(draft.group()) && request.epoch() == ConsumerRequest.JOIN_EPOCH) {
      if (converter.checkNotInUse(draft.group()).isPresent()) {
        return rejected(KafkaGroupError.INCONSISTENT_PROTOCOL);
      }
      Memberships.switchProtocol(draft, GroupHeader.CONSUMER, nowMs);
    }
    Optional<KafkaGroupError> error =
        isConsumerGroup(draft.group())
            ? validateMember(draft.group(), request)
            : Optional.of(KafkaGroupError.UNKNOWN_MEMBER);
    if (error.isPresent()) {
      return rejected(error.get());
    }
    if (request.epoch() < 0) {
      return leave(draft, request, topics, nowMs);
    }
    boolean isResolved =
        request.matches().pattern().equals(request.effectivePattern(draft.group()));
    if (!isResolved || (request.epoch() > 0 && !hasOwnershipReport(request))) {
      if (request.epoch() > 0) {
        session(request.group(), request.memberId(), nowMs).touch(nowMs);
      }
      return rejected(KafkaGroupError.FULL_HEARTBEAT_REQUIRED);
    }
    Member member = updatedMember(draft, request, nowMs);
    boolean isJoining = request.epoch() == ConsumerRequest.JOIN_EPOCH;
    boolean isChanged = !draft.group().member(member.id()).equals(Optional.of(member));
    if (isChanged) {
      Memberships.ensureGroup(draft, nowMs);
      draft.putMember(member);
    }
    ConsumerSession session = session(request.group(), member.id(), nowMs);
    session.onHeartbeat(request, nowMs);
    boolean hasReleased = releaseRevoked(draft, member, session);
    if (isChanged || hasReleased || !rebalances.isUpToDate(request.group(), topics)) {
      rebalance(draft, topics, nowMs);
    }
    error = isJoining || isChanged ? checkSize(draft) : Optional.empty();
    if (error.isPresent()) {
      removeSession(request.group(), member.id());
      rebalances.invalidate(request.group());
      return rejected(error.get());
    }
    Member rebalanced = draft.group().member(member.id()).orElse(null);
    if (rebalanced == null) {
      removeSession(request.group(), member.id());
      return grant(draft, KafkaGroupReply.rejected(KafkaGroupError.UNKNOWN_MEMBER));
    }
    return grantAssignment(
        draft, rebalanced, session, isJoining || request.owned().isPresent(), nowMs);
  }

  /** Removes the members that own a replaced partition, and rebalances the others. */
  private void rebalance(GroupDraft draft, ExistingTopics topics, long nowMs) {
    for (Member member : List.copyOf(draft.group().members().values())) {
      if (Memberships.ownsReplacedPartition(member, topics)) {
        Memberships.commitStartOfReplacements(draft, member, topics, nowMs);
        draft.add(new GroupRecord.MemberRemoved(draft.group().name(), member.id()));
      }
    }
    rebalances.rebalance(draft, topics, nowMs);
  }

  private Decision<KafkaGroupReply<ConsumerHeartbeatResult>> grantAssignment(
      GroupDraft draft, Member member, ConsumerSession session, boolean forceSend, long nowMs) {
    Membership membership = Membership.of(draft.group().generation(), member);
    session.updateStableTime(membership.revoking().isEmpty(), nowMs);
    Optional<Set<TopicPartition>> assigned =
        session.prepareAssignment(new TreeSet<>(membership.assigned().keySet()), forceSend);
    session.trimReport(member);
    return grant(
        draft, new Ready<>(new ConsumerHeartbeatResult(membership.generation(), assigned)));
  }

  /**
   * Returns an error if the draft exceeds the limit on subscriptions, memory or records. A pattern
   * can match more topics than fit in one record.
   */
  private static Optional<KafkaGroupError> checkSize(GroupDraft draft) {
    Optional<GroupError> error = GroupChecks.checkSize(draft);
    if (error.orElse(null) instanceof GroupError.SubscriptionsTooLarge) {
      return Optional.of(KafkaGroupError.SUBSCRIPTIONS_TOO_LARGE);
    }
    return error.isPresent() || !draft.records().stream().allMatch(GroupSize::fitsRecordLimit)
        ? Optional.of(KafkaGroupError.GROUP_FULL)
        : Optional.empty();
  }

  /**
   * Returns whether the member has reported its owned partitions, in this request or an earlier
   * one. After a coordinator change, it must report them again.
   */
  private boolean hasOwnershipReport(ConsumerRequest request) {
    ConsumerSession session =
        sessions.getOrDefault(request.group(), Map.of()).get(request.memberId());
    return request.owned().isPresent() || (session != null && session.hasOwnershipReport());
  }

  private static boolean isConsumerGroup(Group group) {
    return group
        .header()
        .filter(header -> header.protocol().equals(GroupHeader.CONSUMER))
        .isPresent();
  }

  private static Optional<KafkaGroupError> validateMember(Group group, ConsumerRequest request) {
    Optional<Member> staticMember = findStaticMember(group, request.metadata().instanceId());
    boolean isJoining = request.epoch() == ConsumerRequest.JOIN_EPOCH;
    if (staticMember.isPresent() && !staticMember.get().id().equals(request.memberId())) {
      if (!isJoining) {
        return Optional.of(KafkaGroupError.FENCED_INSTANCE);
      }
      return ConsumerMetadata.of(staticMember.get()).leftTemporarily()
          ? Optional.empty()
          : Optional.of(KafkaGroupError.UNRELEASED_INSTANCE);
    }
    if (isJoining) {
      return group.members().size() >= MAX_MEMBERS && group.member(request.memberId()).isEmpty()
          ? Optional.of(KafkaGroupError.TOO_MANY_MEMBERS)
          : Optional.empty();
    }
    if (group.member(request.memberId()).isEmpty()) {
      return Optional.of(KafkaGroupError.UNKNOWN_MEMBER);
    }
    return request.epoch() > 0 && !mayUseEpoch(group, request.memberId(), request.epoch())
        ? Optional.of(KafkaGroupError.FENCED_EPOCH)
        : Optional.empty();
  }

  /**
   * Returns whether the epoch has been issued, and the member has not left. Another instance may
   * take the partitions of a static member that has left at any time.
   */
  private static boolean mayUseEpoch(Group group, String memberId, int epoch) {
    return epoch <= group.generation()
        && !ConsumerMetadata.of(group.member(memberId).orElseThrow()).leftTemporarily();
  }

  private static Optional<Member> findStaticMember(Group group, Optional<String> instanceId) {
    return instanceId.isEmpty()
        ? Optional.empty()
        : group.members().values().stream()
            .filter(member -> ConsumerMetadata.of(member).instanceId().equals(instanceId))
            .findFirst();
  }

  /**
   * Returns the member's state after the request. A joining member owns no partitions, unless it
   * replaces a static member that left temporarily.
   */
  private Member updatedMember(GroupDraft draft, ConsumerRequest request, long nowMs) {
    Optional<Member> existing = draft.group().member(request.memberId());
    boolean isJoining = request.epoch() == ConsumerRequest.JOIN_EPOCH;
    List<String> names =
        request
            .topics()
            .or(() -> existing.map(ConsumerMetadata::explicitTopicsOf))
            .orElse(List.of());
    List<String> topics = new ArrayList<>(names);
    topics.addAll(request.matches().topics());
    ConsumerMetadata baseMetadata =
        isJoining ? request.metadata() : ConsumerMetadata.of(existing.orElseThrow());
    String metadata =
        baseMetadata
            .withPattern(request.matches().pattern(), names)
            .withAssignor(request.metadata().assignor())
            .toJson();
    Subscription subscription =
        new Subscription(topics, StartFrom.LATEST, SESSION_TIMEOUT_MS, false);
    if (!isJoining) {
      return existing.orElseThrow().withSubscription(subscription).withMetadata(metadata);
    }
    sessions.getOrDefault(request.group(), new HashMap<>()).remove(request.memberId());
    Optional<Member> previous = findStaticMember(draft.group(), request.metadata().instanceId());
    previous
        .filter(member -> !member.id().equals(request.memberId()))
        .ifPresent(member -> {
          draft.add(new GroupRecord.MemberRemoved(request.group(), member.id()));
          removeSession(request.group(), member.id());
        });
    return new Member(
        request.memberId(),
        GroupHeader.CONSUMER,
        subscription,
        true,
        nowMs,
        previous
            .filter(member -> ConsumerMetadata.of(member).leftTemporarily())
            .map(Member::owned)
            .orElseGet(TreeMap::new),
        metadata);
  }

  /**
   * Removes the partitions whose revocation the member has acknowledged, and returns whether there
   * were any.
   */
  private static boolean releaseRevoked(GroupDraft draft, Member member, ConsumerSession session) {
    List<TopicPartition> released =
        Membership.of(0, member).revoking().keySet().stream().filter(session::hasReleased).toList();
    if (!released.isEmpty()) {
      draft.putMember(Memberships.withoutPartitions(member, released));
    }
    return !released.isEmpty();
  }

  private Decision<KafkaGroupReply<ConsumerHeartbeatResult>> leave(
      GroupDraft draft, ConsumerRequest request, ExistingTopics topics, long nowMs) {
    Member member = draft.group().member(request.memberId()).orElseThrow();
    boolean isTemporary =
        request.epoch() == ConsumerRequest.STATIC_LEAVE_EPOCH
            && ConsumerMetadata.of(member).instanceId().isPresent();
    if (isTemporary) {
      ConsumerMetadata metadata = ConsumerMetadata.of(member).withLeftTemporarily(true);
      draft.putMember(member.withMetadata(metadata.toJson()));
    } else {
      draft.add(new GroupRecord.MemberRemoved(request.group(), member.id()));
      removeSession(request.group(), member.id());
      rebalance(draft, topics, nowMs);
    }
    return grant(
        draft, new Ready<>(new ConsumerHeartbeatResult(request.epoch(), Optional.empty())));
  }

  /** Handles LeaveGroup, with which an administrator removes members. */
  Decision<KafkaGroupReply<LeaveResult>> removeMembers(
      ClassicRequest.Leave request, ExistingTopics topics, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    Map<String, String> idsByInstance = new HashMap<>();
    for (Member member : draft.group().members().values()) {
      ConsumerMetadata.of(member).instanceId().ifPresent(id -> idsByInstance.put(id, member.id()));
    }
    List<Optional<KafkaGroupError>> results = new ArrayList<>();
    for (ClassicRequest.RequestingMember named : request.members()) {
      String id =
          named.instanceId().isPresent()
              ? idsByInstance.get(named.instanceId().get())
              : named.memberId();
      if (id == null || draft.group().member(id).isEmpty()) {
        results.add(Optional.of(KafkaGroupError.UNKNOWN_MEMBER));
      } else if (!named.memberId().isEmpty() && !named.memberId().equals(id)) {
        results.add(Optional.of(KafkaGroupError.FENCED_INSTANCE));
      } else {
        draft.add(new GroupRecord.MemberRemoved(request.group(), id));
        removeSession(request.group(), id);
        results.add(Optional.empty());
      }
    }
    if (!draft.records().isEmpty()) {
      rebalance(draft, topics, nowMs);
    }
    return grant(draft, new Ready<>(new LeaveResult(results)));
  }

  /**
   * Commits a member's offsets. Rejects the entire request unless the member owns all its
   * partitions.
   */
  public Decision<KafkaGroupReply<Acknowledged>> commit(ClassicRequest.Commit request, long nowMs) {
    return commit(request, request.offsets().keySet(), nowMs);
  }

  /** Commits the request's offsets if the member owns all the given partitions. */
  Decision<KafkaGroupReply<Acknowledged>> commit(
      ClassicRequest.Commit request, Set<TopicPartition> partitions, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    Optional<Member> member = draft.group().member(request.member().memberId());
    if (member.isEmpty()) {
      return rejected(KafkaGroupError.UNKNOWN_MEMBER);
    }
    if (!mayUseEpoch(draft.group(), member.get().id(), request.generation())) {
      return rejected(KafkaGroupError.STALE_EPOCH);
    }
    for (TopicPartition partition : partitions) {
      Ownership ownership = member.get().owned().get(partition);
      if (ownership == null || request.generation() < ownership.epoch()) {
        // The commit may date from an earlier assignment of the partition.
        return rejected(KafkaGroupError.STALE_EPOCH);
      }
    }
    session(request.group(), member.get().id(), nowMs).touch(nowMs);
    List<GroupRecord> records = new ArrayList<>();
    request
        .offsets()
        .forEach((partition, offset) ->
            records.add(new GroupRecord.OffsetSet(request.group(), partition, offset)));
    draft.addAll(records);
    return GroupChecks.checkSize(draft).isPresent()
        ? rejected(KafkaGroupError.GROUP_FULL)
        : grant(draft, new Ready<>(new Acknowledged()));
  }

  /** Describes the applied state of each of the groups that uses this protocol, keyed by name. */
  public Decision<Map<String, ConsumerDescription>> describe(
      Collection<String> names, ExistingTopics topics) {
    Map<String, ConsumerDescription> descriptions = new HashMap<>();
    for (String name : names) {
      Group group = groups.appliedGroup(name);
      if (isConsumerGroup(group)) {
        descriptions.put(name, new ConsumerDescription(group, phaseOf(group, topics)));
      }
    }
    return new Decision<>(List.of(), 0, new Decision.Granted<>(descriptions));
  }

  private Phase phaseOf(Group group, ExistingTopics topics) {
    if (group.members().isEmpty()) {
      return Phase.EMPTY;
    }
    if (hasUnownedPartition(group, topics)) {
      return Phase.ASSIGNING;
    }
    return group.members().values().stream().allMatch(member -> isReconciled(group, member))
        ? Phase.STABLE
        : Phase.RECONCILING;
  }

  private static boolean hasUnownedPartition(Group group, ExistingTopics topics) {
    Map<UUID, Integer> ownedCounts = new HashMap<>();
    for (Member member : group.members().values()) {
      member.owned().keySet().forEach(owned -> ownedCounts.merge(owned.topicId(), 1, Integer::sum));
    }
    return group.subscribedTopics().stream()
        .flatMap(name -> topics.findByName(name).stream())
        .anyMatch(topic -> ownedCounts.getOrDefault(topic.id(), 0) < topic.partitions());
  }

  /** A new coordinator does not know what a member was sent, until the member's next heartbeat. */
  private boolean isReconciled(Group group, Member member) {
    ConsumerSession session = sessions.getOrDefault(group.name(), Map.of()).get(member.id());
    return session != null
        && session.wasSent(member.owned().keySet())
        && member.owned().values().stream().noneMatch(Ownership::revoking)
        && !ConsumerMetadata.of(member).leftTemporarily();
  }

  /** Returns whether the group uses this protocol and has active members. */
  boolean isInUse(String name) {
    return groups
        .group(name)
        .filter(group -> isConsumerGroup(group) && group.hasActiveMembers())
        .isPresent();
  }

  /**
   * Expires sessions, rebalances groups after topic changes and deletes unused groups. Should be
   * called several times per second.
   *
   * @param underPressure whether space is so short that unused committed offsets expire
   * @param ageMs returns the age of a persisted timestamp, excluding untrusted clock jumps
   */
  public Decision<Acknowledged> tick(
      ExistingTopics topics, long nowMs, boolean underPressure, LongUnaryOperator ageMs) {
    boolean sweepDue =
        lastSweepMs == Long.MIN_VALUE
            || lastSweepTopicsVersion != topics.version()
            || nowMs - lastSweepMs > SWEEP_INTERVAL_MS;
    List<Group> groupsToCheck = new ArrayList<>();
    if (sweepDue) {
      lastSweepMs = nowMs;
      lastSweepTopicsVersion = topics.version();
      groups.groups().stream()
          .filter(ConsumerCoordinator::isConsumerGroup)
          .forEach(groupsToCheck::add);
      rebalances.retainOnly(groupsToCheck);
      removeOrphanedSessions(groupsToCheck);
    } else {
      sessions.keySet().forEach(name -> groups.group(name).ifPresent(groupsToCheck::add));
    }
    List<GroupRecord> records = new ArrayList<>();
    long sequence = 0;
    for (Group group : groupsToCheck) {
      GroupDraft draft = groups.draft(group.name());
      for (Member member : isConsumerGroup(group) ? group.members().values() : List.<Member>of()) {
        if (session(group.name(), member.id(), nowMs).isExpired(member, nowMs)) {
          draft.add(new GroupRecord.MemberRemoved(group.name(), member.id()));
          removeSession(group.name(), member.id());
        }
      }
      if (!draft.records().isEmpty()
          || (sweepDue && !rebalances.isUpToDate(group.name(), topics))) {
        rebalance(draft, topics, nowMs);
      }
      if (sweepDue) {
        GroupExpiration.expire(
            draft, draft.group().members().isEmpty(), topics, nowMs, underPressure, ageMs);
      }
      if (!draft.records().isEmpty()) {
        sequence = groups.stage(draft);
        records.addAll(draft.records());
      }
    }
    return new Decision<>(records, sequence, new Decision.Granted<>(new Acknowledged()));
  }

  /**
   * Returns when the next tick is due: immediately if there are sessions, otherwise at the next
   * sweep.
   */
  long nextTickMs(long nowMs) {
    return sessions.isEmpty() ? lastSweepMs + SWEEP_INTERVAL_MS : nowMs;
  }

  /**
   * Returns the time of the member's last heartbeat, or empty if it has no session on this
   * coordinator.
   */
  OptionalLong lastSeenMs(MemberKey member) {
    ConsumerSession session =
        sessions.getOrDefault(member.group(), Map.of()).get(member.memberId());
    return session == null ? OptionalLong.empty() : OptionalLong.of(session.lastSeenMs());
  }

  /**
   * Resets the state derived from pending decisions after their records were rejected. Members must
   * report their owned partitions again. Heartbeat times are preserved, since otherwise a failed
   * member might never expire.
   */
  void rollback() {
    sessions
        .values()
        .forEach(groupSessions ->
            groupSessions.replaceAll((_, session) -> new ConsumerSession(session.lastSeenMs())));
    rebalances.clear();
    lastSweepMs = Long.MIN_VALUE;
  }

  /** Removes the sessions of members that are in no group because their join was rolled back. */
  private void removeOrphanedSessions(Collection<Group> existingGroups) {
    Map<String, Group> byName = new HashMap<>();
    existingGroups.forEach(group -> byName.put(group.name(), group));
    sessions.keySet().retainAll(byName.keySet());
    sessions.forEach((name, groupSessions) ->
        groupSessions.keySet().retainAll(byName.get(name).members().keySet()));
    sessions.values().removeIf(Map::isEmpty);
  }

  private ConsumerSession session(String group, String memberId, long nowMs) {
    return sessions
        .computeIfAbsent(group, _ -> new HashMap<>())
        .computeIfAbsent(memberId, _ -> new ConsumerSession(nowMs));
  }

  private void removeSession(String group, String memberId) {
    Map<String, ConsumerSession> groupSessions = sessions.getOrDefault(group, new HashMap<>());
    groupSessions.remove(memberId);
    if (groupSessions.isEmpty()) {
      sessions.remove(group);
      rebalances.invalidate(group);
    }
  }

  private <T> Decision<T> grant(GroupDraft draft, T value) {
    return new Decision<>(draft.records(), groups.stage(draft), new Decision.Granted<>(value));
  }

  private static <T> Decision<KafkaGroupReply<T>> rejected(KafkaGroupError error) {
    return new Decision<>(List.of(), 0, new Decision.Granted<>(KafkaGroupReply.rejected(error)));
  }
}
