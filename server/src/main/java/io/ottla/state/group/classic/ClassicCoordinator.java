package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicDescription.Phase;
import io.ottla.state.group.classic.KafkaGroupReply.Acknowledged;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.LeaveResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ready;
import io.ottla.state.group.classic.KafkaGroupReply.Rejected;
import io.ottla.state.group.classic.KafkaGroupReply.SyncResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ticket;
import io.ottla.state.group.classic.KafkaGroupReply.Waiting;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.decision.GroupExpiration;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.decision.GroupOverlay;
import io.ottla.state.group.decision.Memberships;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupSize;
import io.ottla.state.group.model.Member;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;

/**
 * The coordinator for the classic groups in one partition of {@code __consumer_offsets}. An
 * instance lives until that partition's leader changes.
 *
 * <p>Membership is kept in memory. A generation is persisted before any client sees it, and its
 * members are persisted once the group leader has assigned the partitions. A new coordinator
 * therefore never reuses a generation, and resumes from the last complete one.
 *
 * <p>Protocol errors are returned as {@link KafkaGroupReply} values, because they are largely part
 * of normal operation. If the log rejects a decision's records, all in-memory state is discarded
 * and the groups recover as they do after a coordinator change.
 *
 * <p>Not thread-safe. Does no I/O and reads no clock.
 */
public final class ClassicCoordinator {
  private static final long SWEEP_INTERVAL_MS = 30_000;

  private final GroupOverlay groups;
  private final GroupMemoryLimit memoryLimit;
  private final Map<String, ClassicGroup> loadedGroups = new HashMap<>();

  private final List<Ticket> pendingWakeups = new ArrayList<>();
  private long lastTicket;
  private long lastSweepMs = Long.MIN_VALUE;

  /**
   * Creates a coordinator. Groups are loaded on first use.
   *
   * @param groups the group state including pending decisions, which may be shared with the
   *     coordinators of other protocols
   */
  public ClassicCoordinator(GroupOverlay groups, GroupMemoryLimit memoryLimit) {
    this.groups = groups;
    this.memoryLimit = memoryLimit;
  }

  /**
   * Handles a JoinGroup request. Does not block: until the join phase completes, the reply is
   * {@link Waiting}, with a ticket for {@link #pollJoin}.
   */
  public Decision<KafkaGroupReply<JoinResult>> join(
      ClassicRequest.Join request, ExistingTopics topics, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    if (isUsedByOtherProtocol(draft.group())) {
      return rejected(KafkaGroupError.INCONSISTENT_PROTOCOL);
    }
    ClassicGroup group = loadAndExpire(draft, topics, nowMs);
    Optional<KafkaGroupError> error =
        ClassicLimits.validateJoin(request, group, draft).or(() -> group.validateJoin(request));
    KafkaGroupReply<JoinResult> reply =
        error.isPresent() ? KafkaGroupReply.rejected(error.get()) : group.join(request, nowMs);
    return decide(draft, group, topics, nowMs, reply);
  }

  /** Returns the current reply to a waiting JoinGroup request. */
  public Decision<KafkaGroupReply<JoinResult>> pollJoin(
      Ticket ticket, ExistingTopics topics, long nowMs) {
    GroupDraft draft = groups.draft(ticket.group());
    ClassicGroup group = loadAndExpire(draft, topics, nowMs);
    return decide(draft, group, topics, nowMs, group.pollJoin(ticket));
  }

  /**
   * Handles a SyncGroup request. Does not block: until the group leader has sent the assignment,
   * the reply is {@link Waiting}, with a ticket for {@link #pollSync}.
   */
  public Decision<KafkaGroupReply<SyncResult>> sync(
      ClassicRequest.Sync request, ExistingTopics topics, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    ClassicGroup group = loadAndExpire(draft, topics, nowMs);
    boolean isFirstSync = group.phase() == Phase.SYNCING;
    KafkaGroupReply<SyncResult> reply =
        ClassicLimits.allowsAssignments(request)
            ? group.sync(request, nowMs)
            : KafkaGroupReply.rejected(KafkaGroupError.MEMBER_TOO_LARGE);
    if (isFirstSync && reply instanceof Ready<?> && !hasMemoryForRecords(group, topics, nowMs)) {
      // As after a rollback, the members find the stored state, and have to rejoin.
      pendingWakeups.addAll(group.drainWakeups());
      unload(group.name());
      return rejected(KafkaGroupError.GROUP_FULL);
    }
    return decide(draft, group, topics, nowMs, reply);
  }

  /** Returns whether the group's records fit into memory, in place of its joining members. */
  private boolean hasMemoryForRecords(ClassicGroup group, ExistingTopics topics, long nowMs) {
    GroupDraft trial = groups.draft(group.name());
    ClassicRecords.write(trial, group, topics, nowMs);
    memoryLimit.release(group.name(), GroupMemoryLimit.Purpose.JOINING_MEMBERS);
    return trial.checkMemory().isEmpty();
  }

  /** Returns the current reply to a waiting SyncGroup request. */
  public Decision<KafkaGroupReply<SyncResult>> pollSync(
      Ticket ticket, ExistingTopics topics, long nowMs) {
    GroupDraft draft = groups.draft(ticket.group());
    ClassicGroup group = loadAndExpire(draft, topics, nowMs);
    return decide(draft, group, topics, nowMs, group.pollSync(ticket));
  }

  /** Keeps a member's session alive. Returns an error if the member must rejoin. */
  public Decision<KafkaGroupReply<Acknowledged>> heartbeat(
      ClassicRequest.Heartbeat request, ExistingTopics topics, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    ClassicGroup group = loadAndExpire(draft, topics, nowMs);
    return decide(draft, group, topics, nowMs, group.heartbeat(request, nowMs));
  }

  /** Handles a LeaveGroup request, returning a separate result for each member. */
  public Decision<KafkaGroupReply<LeaveResult>> leave(
      ClassicRequest.Leave request, ExistingTopics topics, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    ClassicGroup group = loadAndExpire(draft, topics, nowMs);
    List<Optional<KafkaGroupError>> results = new ArrayList<>();
    request.members().forEach(requester -> results.add(group.leave(requester, nowMs)));
    return decide(draft, group, topics, nowMs, new Ready<>(new LeaveResult(results)));
  }

  /**
   * Commits offsets, even if they are lower than the committed ones. A non-member may commit only
   * while the group has no active members under any protocol. Such a commit creates the group if it
   * does not exist.
   */
  public Decision<KafkaGroupReply<Acknowledged>> commit(
      ClassicRequest.Commit request, ExistingTopics topics, long nowMs) {
    return commit(request, /* isTransactional= */ false, topics, nowMs);
  }

  /** Checks that the sender of a request without offsets may commit in a transaction. */
  public Decision<KafkaGroupReply<Acknowledged>> validateTransactionalCommit(
      ClassicRequest.Commit request, ExistingTopics topics, long nowMs) {
    return commit(request, /* isTransactional= */ true, topics, nowMs);
  }

  private Decision<KafkaGroupReply<Acknowledged>> commit(
      ClassicRequest.Commit request, boolean isTransactional, ExistingTopics topics, long nowMs) {
    GroupDraft draft = groups.draft(request.group());
    ClassicGroup group = loadAndExpire(draft, topics, nowMs);
    boolean isStandaloneCommit = request.generation() < 0 && !isActive(draft.group(), group);
    Optional<KafkaGroupError> error;
    if (isStandaloneCommit) {
      error = Optional.empty();
    } else if (draft.group().isEmpty() && group.isUnused()) {
      error = Optional.of(KafkaGroupError.UNKNOWN_GROUP);
    } else {
      error = group.validateCommit(request.member(), request.generation(), isTransactional, nowMs);
    }
    if (error.isPresent()) {
      return decide(draft, group, topics, nowMs, KafkaGroupReply.rejected(error.get()));
    }
    if (draft.group().header().isEmpty()) {
      ClassicRecords.write(draft, group, topics, nowMs);
    }
    if (isStandaloneCommit) {
      Memberships.releasePartitions(draft, request.offsets().keySet());
    }
    draft.addAll(offsetRecords(request));
    return draft.checkMemory().isPresent()
        ? decide(
            groups.draft(request.group()),
            group,
            topics,
            nowMs,
            KafkaGroupReply.rejected(KafkaGroupError.GROUP_FULL))
        : decide(draft, group, topics, nowMs, new Ready<>(new Acknowledged()));
  }

  /** Returns the records that store the offsets of a commit. */
  public static List<GroupRecord> offsetRecords(ClassicRequest.Commit request) {
    List<GroupRecord> records = new ArrayList<>();
    request
        .offsets()
        .forEach((partition, offset) ->
            records.add(new GroupRecord.OffsetSet(request.group(), partition, offset)));
    return records;
  }

  /**
   * Deletes committed offsets from a group of any protocol, except for topics that an active member
   * subscribes to.
   *
   * @param partitions the partitions, each mapped to its topic name
   * @return the partitions whose offsets were retained because of a subscription
   */
  public Decision<KafkaGroupReply<List<TopicPartition>>> deleteOffsets(
      String name, SortedMap<TopicPartition, String> partitions, long nowMs) {
    GroupDraft draft = groups.draft(name);
    if (draft.group().isEmpty()) {
      return rejected(KafkaGroupError.UNKNOWN_GROUP);
    }
    ClassicGroup group = loadGroup(draft.group(), nowMs);
    if (!group.members().isEmpty() && !group.protocolType().equals("consumer")) {
      return rejected(KafkaGroupError.GROUP_ACTIVE);
    }
    Set<String> subscribed = subscribedTopics(draft.group(), group);
    List<TopicPartition> retained = new ArrayList<>();
    SortedMap<TopicPartition, CommittedOffset> deleted = new TreeMap<>();
    partitions.forEach((partition, topic) -> {
      if (subscribed.contains(topic)) {
        retained.add(partition);
      } else if (draft.group().offsets().containsKey(partition)) {
        deleted.put(partition, draft.group().offsets().get(partition));
      }
    });
    deleted.forEach((partition, offset) ->
        draft.add(new GroupRecord.OffsetRemoved(name, partition, offset.topic())));
    GroupExpiration.removeUnusedTopics(draft, partitions.values());
    long sequence = groups.stage(draft);
    return new Decision<>(
        draft.records(), sequence, new Decision.Granted<>(new Ready<>(List.copyOf(retained))));
  }

  private static Set<String> subscribedTopics(Group stored, ClassicGroup group) {
    Set<String> topics = new HashSet<>();
    stored.members().values().stream()
        .filter(member -> member.active())
        .forEach(member -> topics.addAll(member.subscription().topics()));
    group.members().stream()
        .flatMap(member -> member.protocols().stream())
        .forEach(protocol -> topics.addAll(protocol.topics()));
    return topics;
  }

  /** Returns whether the group has classic members, including members not yet persisted. */
  public boolean isInUse(String name) {
    ClassicGroup group = loadedGroups.get(name);
    return group == null
        ? groups.group(name).filter(ClassicRecords::isClassic).isPresent()
            && groups.group(name).orElseThrow().hasActiveMembers()
        : !group.members().isEmpty();
  }

  private static boolean isActive(Group stored, ClassicGroup group) {
    return !group.members().isEmpty() || isUsedByOtherProtocol(stored);
  }

  /** Returns whether the group has active members under another protocol. */
  private static boolean isUsedByOtherProtocol(Group stored) {
    return !ClassicRecords.isClassic(stored) && stored.hasActiveMembers();
  }

  /**
   * Returns the time of the member's last request, or empty if the member is not loaded on this
   * coordinator.
   */
  public OptionalLong lastSeenMs(String group, String memberId, long nowMs) {
    return Optional.ofNullable(loadedGroups.get(group))
        .flatMap(loaded -> loaded.member(memberId))
        .map(member -> OptionalLong.of(member.lastSeenMs(nowMs)))
        .orElse(OptionalLong.empty());
  }

  /** Describes a classic group, including its members' metadata and assignments. */
  public Decision<ClassicDescription> describe(String name, long nowMs) {
    return immediate(ClassicDescription.of(loadGroup(groups.draft(name).group(), nowMs)));
  }

  /** Describes all classic groups, keyed by name. */
  public Decision<SortedMap<String, ClassicDescription>> describeAll(long nowMs) {
    SortedMap<String, ClassicDescription> descriptions = new TreeMap<>();
    groups.groups().stream()
        .filter(ClassicRecords::isClassic)
        .forEach(group ->
            descriptions.put(group.name(), ClassicDescription.of(loadGroup(group, nowMs))));
    loadedGroups.forEach((name, group) -> descriptions.put(name, ClassicDescription.of(group)));
    return immediate(descriptions);
  }

  /**
   * Expires sessions, completes rebalance phases that are due and deletes unused groups. Should be
   * called several times per second.
   *
   * @param underPressure whether space is so short that unused committed offsets expire
   * @param ageMs returns the age of a persisted timestamp, excluding untrusted clock jumps
   */
  public Decision<Acknowledged> tick(
      ExistingTopics topics, long nowMs, boolean underPressure, LongUnaryOperator ageMs) {
    List<GroupRecord> records = new ArrayList<>();
    long sequence = 0;
    boolean sweepDue = nowMs - lastSweepMs > SWEEP_INTERVAL_MS || lastSweepMs == Long.MIN_VALUE;
    Set<String> names = new LinkedHashSet<>(loadedGroups.keySet());
    if (sweepDue) {
      lastSweepMs = nowMs;
      names.clear();
      groups.groups().stream()
          .filter(ClassicRecords::isClassic)
          .map(Group::name)
          .forEach(names::add);
      names.addAll(loadedGroups.keySet());
    }
    for (String name : names) {
      GroupDraft draft = groups.draft(name);
      ClassicGroup group = loadAndExpire(draft, topics, nowMs);
      if (sweepDue) {
        GroupExpiration.expire(draft, group.isUnused(), topics, nowMs, underPressure, ageMs);
      }
      Decision<Acknowledged> decision = decide(draft, group, topics, nowMs, new Acknowledged());
      records.addAll(decision.records());
      sequence = Math.max(sequence, decision.records().isEmpty() ? 0 : decision.sequence());
    }
    return new Decision<>(records, sequence, new Decision.Granted<>(new Acknowledged()));
  }

  /**
   * Returns when the next tick is due: immediately if there are members, otherwise at the next
   * sweep.
   */
  public long nextTickMs(long nowMs) {
    return loadedGroups.values().stream().allMatch(ClassicGroup::isUnused)
        ? lastSweepMs + SWEEP_INTERVAL_MS
        : nowMs;
  }

  /** Returns and clears the tickets of waiting requests whose reply has changed. */
  public List<Ticket> drainWakeups() {
    List<Ticket> tickets = List.copyOf(pendingWakeups);
    pendingWakeups.clear();
    return tickets;
  }

  /**
   * Discards all in-memory state, on rollback or shutdown. The caller must wake all waiting
   * requests.
   */
  public void unloadAll() {
    List.copyOf(loadedGroups.keySet()).forEach(this::unload);
    lastSweepMs = Long.MIN_VALUE;
  }

  /** Loads a group, and removes the members that have timed out or own a replaced partition. */
  private ClassicGroup loadAndExpire(GroupDraft draft, ExistingTopics topics, long nowMs) {
    Group stored = draft.group();
    ClassicGroup group = loadGroup(stored, nowMs);
    if (group.updateTopicsVersion(topics.version())) {
      for (Member member : stored.members().values()) {
        if (group.member(member.id()).isPresent()
            && Memberships.ownsReplacedPartition(member, topics)) {
          Memberships.commitStartOfReplacements(draft, member, topics, nowMs);
          group.remove(member.id(), nowMs);
        }
      }
    }
    group.processTimeouts(nowMs);
    return group;
  }

  /** Returns the loaded group, or rebuilds it from its stored state. */
  private ClassicGroup loadGroup(Group stored, long nowMs) {
    ClassicGroup loaded = loadedGroups.get(stored.name());
    if (loaded == null) {
      return ClassicRecords.read(stored, () -> ++lastTicket, nowMs);
    }
    loaded.catchUpGeneration(stored.generation());
    return loaded;
  }

  /**
   * Builds a decision that persists the group's changes. A reply that exposes group state waits for
   * all of the group's pending decisions.
   */
  private <T> Decision<T> decide(
      GroupDraft draft, ClassicGroup group, ExistingTopics topics, long nowMs, T value) {
    group.checkInvariants();
    pendingWakeups.addAll(group.drainWakeups());
    boolean isClassic = ClassicRecords.isClassic(draft.group()) || !group.members().isEmpty();
    if (group.clearDirty() && isClassic) {
      ClassicRecords.write(draft, group, topics, nowMs);
    }
    retainOrUnload(draft, group);
    long sequence = groups.stage(draft);
    boolean exposesNoState = value instanceof Rejected<?> || value instanceof Waiting<?>;
    return new Decision<>(
        draft.records(),
        exposesNoState && draft.records().isEmpty() ? 0 : sequence,
        new Decision.Granted<>(value));
  }

  /** Keeps the group loaded unless it is unused, and reserves the memory that its records lack. */
  private void retainOrUnload(GroupDraft draft, ClassicGroup group) {
    if (group.isUnused()) {
      unload(group.name());
    } else {
      loadedGroups.put(group.name(), group);
      memoryLimit.reserve(
          draft,
          GroupMemoryLimit.Purpose.JOINING_MEMBERS,
          group.heapBytes() - GroupSize.heapBytes(draft.group()));
    }
  }

  private void unload(String group) {
    loadedGroups.remove(group);
    memoryLimit.release(group, GroupMemoryLimit.Purpose.JOINING_MEMBERS);
  }

  private static <T> Decision<KafkaGroupReply<T>> rejected(KafkaGroupError error) {
    return immediate(new Rejected<>(error));
  }

  private static <T> Decision<T> immediate(T value) {
    return new Decision<>(List.of(), 0, new Decision.Granted<>(value));
  }
}
