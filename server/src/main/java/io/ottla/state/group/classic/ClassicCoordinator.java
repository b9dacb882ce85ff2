package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicReply.Acknowledged;
import io.ottla.state.group.classic.ClassicReply.Joined;
import io.ottla.state.group.classic.ClassicReply.Left;
import io.ottla.state.group.classic.ClassicReply.Ready;
import io.ottla.state.group.classic.ClassicReply.Refused;
import io.ottla.state.group.classic.ClassicReply.Synced;
import io.ottla.state.group.classic.ClassicReply.Ticket;
import io.ottla.state.group.classic.ClassicReply.Waiting;
import io.ottla.state.group.decision.Decision;
import io.ottla.state.group.decision.Draft;
import io.ottla.state.group.decision.ExistingTopics;
import io.ottla.state.group.decision.GroupMemoryLimit;
import io.ottla.state.group.decision.Memberships;
import io.ottla.state.group.decision.Overlay;
import io.ottla.state.group.decision.UnusedGroups;
import io.ottla.state.group.model.CommittedOffset;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.TopicPartition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;

/**
 * Decides for the classic groups of one partition of {@code __consumer_offsets}, as long as that
 * partition keeps its leader. Members are in memory. Each generation is recorded before anybody
 * learns of it, with all members at once when the leader has shared out the partitions. So a new
 * coordinator never gives out a generation again, and goes on with the last complete one.
 *
 * <p>Refusals of members are values, as clients expect most of them. After a refusal by the log all
 * memory is dropped, and the groups go on as with a new coordinator.
 *
 * <p>Has one owner at a time, which calls it from one thread or under one lock. Uses no I/O and no
 * clock.
 */
public final class ClassicCoordinator {
  private static final long SWEEP_EVERY_MS = 30_000;

  private final Overlay groups;
  private final GroupMemoryLimit room;
  private final Map<String, ClassicGroup> inMemory = new HashMap<>();

  /** The heap of each group in memory, as the room was told. */
  private final Map<String, Long> heapBytes = new HashMap<>();

  private final List<Ticket> woken = new ArrayList<>();
  private long lastTicket;
  private long sweptAtMs = Long.MIN_VALUE;

  /**
   * Creates a coordinator without anything in memory.
   *
   * @param groups the groups as decided, which coordinators of other protocols may share
   */
  public ClassicCoordinator(Overlay groups, GroupMemoryLimit room) {
    this.groups = groups;
    this.room = room;
  }

  /** Joins a group. Waits until all members have joined. */
  public Decision<ClassicReply<Joined>> join(
      ClassicRequest.Join request, ExistingTopics topics, long nowMs) {
    Draft draft = groups.draft(request.group());
    if (isActiveElsewhere(draft.group())) {
      return refused(ClassicGroupError.INCONSISTENT_PROTOCOL);
    }
    ClassicGroup group = group(draft.group(), nowMs);
    group.advance(nowMs);
    Optional<ClassicGroupError> refusal =
        ClassicLimits.refusal(request, group, room).or(() -> group.refusal(request));
    ClassicReply<Joined> reply =
        refusal.isPresent() ? ClassicReply.refused(refusal.get()) : group.join(request, nowMs);
    return decide(draft, group, topics, nowMs, reply);
  }

  /** Answers a member that waits to join. */
  public Decision<ClassicReply<Joined>> joined(Ticket ticket, ExistingTopics topics, long nowMs) {
    Draft draft = groups.draft(ticket.group());
    ClassicGroup group = group(draft.group(), nowMs);
    group.advance(nowMs);
    return decide(draft, group, topics, nowMs, group.joined(ticket));
  }

  /** Asks for a member's assignment. Waits until the leader has shared out the partitions. */
  public Decision<ClassicReply<Synced>> sync(
      ClassicRequest.Sync request, ExistingTopics topics, long nowMs) {
    Draft draft = groups.draft(request.group());
    ClassicGroup group = group(draft.group(), nowMs);
    group.advance(nowMs);
    ClassicReply<Synced> reply =
        ClassicLimits.recordable(request.assignments(), group)
            .map(
                assignments ->
                    new ClassicRequest.Sync(
                        request.group(),
                        request.caller(),
                        request.generation(),
                        request.protocolType(),
                        request.protocolName(),
                        assignments))
            .map(recordable -> group.sync(recordable, nowMs))
            .orElseGet(() -> ClassicReply.refused(ClassicGroupError.GROUP_FULL));
    return decide(draft, group, topics, nowMs, reply);
  }

  /** Answers a member that waits for its assignment. */
  public Decision<ClassicReply<Synced>> synced(Ticket ticket, ExistingTopics topics, long nowMs) {
    Draft draft = groups.draft(ticket.group());
    ClassicGroup group = group(draft.group(), nowMs);
    group.advance(nowMs);
    return decide(draft, group, topics, nowMs, group.synced(ticket));
  }

  /** Keeps a member's session alive, and tells the member if it has to join again. */
  public Decision<ClassicReply<Acknowledged>> heartbeat(
      ClassicRequest.Heartbeat request, ExistingTopics topics, long nowMs) {
    Draft draft = groups.draft(request.group());
    ClassicGroup group = group(draft.group(), nowMs);
    group.advance(nowMs);
    return decide(draft, group, topics, nowMs, group.heartbeat(request, nowMs));
  }

  /** Removes members, each with a result of its own. */
  public Decision<ClassicReply<Left>> leave(
      ClassicRequest.Leave request, ExistingTopics topics, long nowMs) {
    Draft draft = groups.draft(request.group());
    ClassicGroup group = group(draft.group(), nowMs);
    group.advance(nowMs);
    List<Optional<ClassicGroupError>> results = new ArrayList<>();
    request.callers().forEach(caller -> results.add(group.leave(caller, nowMs)));
    return decide(draft, group, topics, nowMs, new Ready<>(new Left(results)));
  }

  /**
   * Commits offsets, higher or lower. Somebody who is no member may commit only while the group has
   * no active members, whatever its protocol is. This creates the group if it does not exist.
   */
  public Decision<ClassicReply<Acknowledged>> commit(
      ClassicRequest.Commit request, ExistingTopics topics, long nowMs) {
    Draft draft = groups.draft(request.group());
    ClassicGroup group = group(draft.group(), nowMs);
    group.advance(nowMs);
    boolean isFree = request.generation() < 0 && !isActive(draft.group(), group);
    Optional<ClassicGroupError> refusal;
    if (isFree) {
      refusal = Optional.empty();
    } else if (draft.group().isEmpty() && group.isUnused()) {
      refusal = Optional.of(ClassicGroupError.UNKNOWN_GROUP);
    } else {
      refusal = group.commit(request.caller(), request.generation(), nowMs);
    }
    if (refusal.isPresent()) {
      return decide(draft, group, topics, nowMs, ClassicReply.refused(refusal.get()));
    }
    if (draft.group().header().isEmpty()) {
      ClassicRecords.write(draft, group, topics, nowMs);
    }
    if (isFree) {
      Memberships.release(draft, request.offsets().keySet());
    }
    draft.addAll(records(request));
    return draft.growthBytes() > 0 && !room.hasRoomFor(draft.growthBytes())
        ? decide(
            groups.draft(request.group()),
            group,
            topics,
            nowMs,
            ClassicReply.refused(ClassicGroupError.GROUP_FULL))
        : decide(draft, group, topics, nowMs, new Ready<>(new Acknowledged()));
  }

  private static List<GroupRecord> records(ClassicRequest.Commit request) {
    List<GroupRecord> records = new ArrayList<>();
    request
        .offsets()
        .forEach((p, offset) -> records.add(new GroupRecord.OffsetSet(request.group(), p, offset)));
    return records;
  }

  /**
   * Removes commits, whatever protocol the group has. Those of topics that active members read
   * stay.
   *
   * @param partitions the names of their topics
   * @return the partitions whose commits stay
   */
  public Decision<ClassicReply<List<TopicPartition>>> forgetOffsets(
      String name, SortedMap<TopicPartition, String> partitions, long nowMs) {
    Draft draft = groups.draft(name);
    if (draft.group().isEmpty()) {
      return refused(ClassicGroupError.UNKNOWN_GROUP);
    }
    ClassicGroup group = group(draft.group(), nowMs);
    if (!group.members().isEmpty() && !group.protocolType().equals("consumer")) {
      return refused(ClassicGroupError.GROUP_ACTIVE);
    }
    List<TopicPartition> stay = new ArrayList<>();
    SortedMap<TopicPartition, CommittedOffset> gone = new TreeMap<>();
    partitions.forEach(
        (partition, topic) -> {
          if (isRead(draft.group(), group, topic)) {
            stay.add(partition);
          } else if (draft.group().offsets().containsKey(partition)) {
            gone.put(partition, draft.group().offsets().get(partition));
          }
        });
    gone.forEach((p, o) -> draft.add(new GroupRecord.OffsetRemoved(name, p, o.topic())));
    long sequence = groups.take(draft);
    return new Decision<>(
        draft.records(), sequence, new Decision.Granted<>(new Ready<>(List.copyOf(stay))));
  }

  private static boolean isRead(Group recorded, ClassicGroup group, String topic) {
    return recorded.members().values().stream()
            .anyMatch(member -> member.active() && member.subscription().topics().contains(topic))
        || group.members().stream()
            .flatMap(member -> member.protocols().stream())
            .anyMatch(protocol -> protocol.topics().contains(topic));
  }

  /** Returns whether a group has classic members, recorded or not. */
  public boolean isInUse(String name) {
    ClassicGroup group = inMemory.get(name);
    return group == null
        ? groups.group(name).filter(ClassicRecords::isClassic).isPresent()
            && groups.group(name).orElseThrow().hasActiveMembers()
        : !group.members().isEmpty();
  }

  private static boolean isActive(Group recorded, ClassicGroup group) {
    return !group.members().isEmpty() || isActiveElsewhere(recorded);
  }

  /** Returns whether the group has active members of another protocol, or may have some. */
  private static boolean isActiveElsewhere(Group recorded) {
    return !ClassicRecords.isClassic(recorded)
        && (recorded.hasActiveMembers()
            || recorded.header().filter(header -> !header.isKnown()).isPresent());
  }

  /** Returns the time of the member's last request; empty if there was none here. */
  public OptionalLong lastSeenMs(String group, String memberId, long nowMs) {
    return Optional.ofNullable(inMemory.get(group))
        .flatMap(known -> known.member(memberId))
        .map(member -> OptionalLong.of(member.lastSeenMs(nowMs)))
        .orElse(OptionalLong.empty());
  }

  /** Returns what the members of a classic group have said and been given. */
  public Decision<ClassicDescription> describe(String name, long nowMs) {
    return told(ClassicDescription.of(group(groups.draft(name).group(), nowMs)));
  }

  /** Returns the same of all groups that this protocol knows, by name. */
  public Decision<SortedMap<String, ClassicDescription>> describeAll(long nowMs) {
    SortedMap<String, ClassicDescription> all = new TreeMap<>();
    groups.groups().stream()
        .filter(ClassicRecords::isClassic)
        .forEach(group -> all.put(group.name(), ClassicDescription.of(group(group, nowMs))));
    inMemory.forEach((name, group) -> all.put(name, ClassicDescription.of(group)));
    return told(all);
  }

  /**
   * Applies the passing of time: ends sessions and phases, and forgets unused groups. To be called
   * a few times a second.
   *
   * @param ageMs gives the age of a time in the log, as far as that time is trusted
   */
  public Decision<Acknowledged> tick(ExistingTopics topics, long nowMs, LongUnaryOperator ageMs) {
    List<GroupRecord> records = new ArrayList<>();
    long sequence = 0;
    boolean sweeps = nowMs - sweptAtMs > SWEEP_EVERY_MS || sweptAtMs == Long.MIN_VALUE;
    List<String> names = new ArrayList<>(inMemory.keySet());
    if (sweeps) {
      sweptAtMs = nowMs;
      names.clear();
      groups.groups().stream()
          .filter(ClassicRecords::isClassic)
          .map(Group::name)
          .forEach(names::add);
      inMemory.keySet().stream().filter(name -> !names.contains(name)).toList().forEach(names::add);
    }
    for (String name : names) {
      Draft draft = groups.draft(name);
      ClassicGroup group = group(draft.group(), nowMs);
      group.advance(nowMs);
      if (sweeps) {
        UnusedGroups.forget(draft, group.isUnused(), topics, nowMs, ageMs);
      }
      Decision<Acknowledged> decision = decide(draft, group, topics, nowMs, new Acknowledged());
      records.addAll(decision.records());
      sequence = Math.max(sequence, decision.records().isEmpty() ? 0 : decision.sequence());
    }
    return new Decision<>(records, sequence, new Decision.Granted<>(new Acknowledged()));
  }

  /** Returns the time of the next sweep, or now while there are members. */
  public long dueMs(long nowMs) {
    return inMemory.values().stream().allMatch(ClassicGroup::isUnused)
        ? sweptAtMs + SWEEP_EVERY_MS
        : nowMs;
  }

  /** Returns the waiting members whose answers have changed since the last call. */
  public List<Ticket> takeWoken() {
    List<Ticket> taken = List.copyOf(woken);
    woken.clear();
    return taken;
  }

  /**
   * Forgets what is in memory, since decisions were refused or the coordinator ends. All waiting
   * members are to be woken.
   */
  public void drop() {
    inMemory.clear();
    heapBytes.values().forEach(bytes -> room.decided(-bytes));
    heapBytes.clear();
    sweptAtMs = Long.MIN_VALUE;
  }

  /** Returns the group in memory. If it is not there, it begins with what is recorded. */
  private ClassicGroup group(Group recorded, long nowMs) {
    ClassicGroup known = inMemory.get(recorded.name());
    if (known == null) {
      return ClassicRecords.read(recorded, () -> ++lastTicket, nowMs);
    }
    known.follow(recorded.generation());
    return known;
  }

  /** Records what has changed in the group. An answer waits for all that is decided about it. */
  private <T> Decision<T> decide(
      Draft draft, ClassicGroup group, ExistingTopics topics, long nowMs, T value) {
    group.check();
    woken.addAll(group.takeWoken());
    boolean isClassic = ClassicRecords.isClassic(draft.group()) || !group.members().isEmpty();
    if (group.takeChanged() && isClassic) {
      ClassicRecords.write(draft, group, topics, nowMs);
    }
    keep(group);
    long sequence = groups.take(draft);
    boolean tellsNothing = value instanceof Refused<?> || value instanceof Waiting<?>;
    return new Decision<>(
        draft.records(),
        tellsNothing && draft.records().isEmpty() ? 0 : sequence,
        new Decision.Granted<>(value));
  }

  private void keep(ClassicGroup group) {
    long before = heapBytes.getOrDefault(group.name(), 0L);
    long now = group.isUnused() ? 0 : group.heapBytes();
    room.decided(now - before);
    if (group.isUnused()) {
      inMemory.remove(group.name());
      heapBytes.remove(group.name());
    } else {
      inMemory.put(group.name(), group);
      heapBytes.put(group.name(), now);
    }
  }

  private static <T> Decision<ClassicReply<T>> refused(ClassicGroupError refusal) {
    return told(new Refused<>(refusal));
  }

  private static <T> Decision<T> told(T value) {
    return new Decision<>(List.of(), 0, new Decision.Granted<>(value));
  }
}
