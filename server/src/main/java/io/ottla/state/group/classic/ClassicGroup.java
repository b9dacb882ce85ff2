package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicDescription.Phase;
import io.ottla.state.group.classic.ClassicMember.AwaitedAnswer;
import io.ottla.state.group.classic.ClassicReply.Acknowledged;
import io.ottla.state.group.classic.ClassicReply.Joined;
import io.ottla.state.group.classic.ClassicReply.Ready;
import io.ottla.state.group.classic.ClassicReply.Synced;
import io.ottla.state.group.classic.ClassicReply.Ticket;
import io.ottla.state.group.classic.ClassicReply.Waiting;
import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The members of one classic group, and the phase that they are in. Has one owner, the coordinator.
 *
 * <p>In the phase {@code JOINING} all members have to join. Then a new generation begins, and in
 * {@code SYNCING} the leader shares out the partitions. {@code STABLE} lasts until a member comes,
 * leaves or changes.
 *
 * <p>Always true between two requests, and checked by {@link #check}:
 *
 * <ul>
 *   <li>A generation is never given out twice, and its members do not change. So a partition has
 *       one owner per generation, if the leader gives it to one.
 *   <li>Members wait to join only in {@code JOINING}, and for an assignment only in {@code
 *       SYNCING}. So nobody waits for something that does not come.
 *   <li>A group with members has a leader among them, except in {@code JOINING}.
 * </ul>
 */
final class ClassicGroup {
  private final String name;
  private final LongSupplier tickets;
  private final ClassicMembers members = new ClassicMembers();
  private final PendingIds pending = new PendingIds();
  private final QuietTime quiet = new QuietTime();
  private final List<Ticket> woken = new ArrayList<>();
  private Phase phase = Phase.EMPTY;
  private int generation;
  private boolean changed;
  private String protocolType = "";
  private String protocolName = "";
  private String leader = "";

  /** The time at which the phase ends without the members that have not done their part. */
  private long phaseEndsMs;

  /**
   * Creates a group without members.
   *
   * @param tickets gives a number that no other request has
   */
  ClassicGroup(String name, int generation, LongSupplier tickets) {
    this.name = name;
    this.generation = generation;
    this.tickets = tickets;
  }

  /**
   * Takes over the members of a generation from an earlier coordinator.
   *
   * @param isComplete whether they have their assignments in the group's present generation. If
   *     not, they have to join again
   */
  void resume(
      String type,
      String protocol,
      String formerLeader,
      Collection<ClassicMember> known,
      boolean isComplete,
      long nowMs) {
    protocolType = type;
    known.forEach(members::add);
    if (members.isEmpty()) {
      return;
    }
    protocolName = protocol;
    leader = members.has(formerLeader) ? formerLeader : members.all().iterator().next().id();
    phase = isComplete ? Phase.STABLE : Phase.JOINING;
    phaseEndsMs = nowMs + members.rebalanceTimeoutMs();
    quiet.endsAt(nowMs);
  }

  /** Goes on from the generation that the group has reached under another protocol. */
  void follow(int recordedGeneration) {
    if (members.isEmpty()) {
      generation = Math.max(generation, recordedGeneration);
    }
  }

  String name() {
    return name;
  }

  Phase phase() {
    return phase;
  }

  int generation() {
    return generation;
  }

  String protocolType() {
    return protocolType;
  }

  /** The protocol of the present generation; empty in a group without members. */
  String protocolName() {
    return protocolName;
  }

  String leader() {
    return leader;
  }

  Collection<ClassicMember> members() {
    return members.all();
  }

  Optional<ClassicMember> member(String id) {
    return members.find(id);
  }

  /** Returns whether nobody is in the group or about to join it. */
  boolean isUnused() {
    return members.isEmpty() && pending.isEmpty();
  }

  int size() {
    return members.size() + pending.size();
  }

  /** Returns whether something that is recorded has changed since the last call. */
  boolean takeChanged() {
    boolean was = changed;
    changed = false;
    return was;
  }

  /** Returns the waiting members whose answers have changed since the last call. */
  List<Ticket> takeWoken() {
    List<Ticket> taken = List.copyOf(woken);
    woken.clear();
    return taken;
  }

  /** Lets time pass: ends sessions and phases. */
  void advance(long nowMs) {
    pending.expire(nowMs);
    List<String> gone = new ArrayList<>();
    boolean syncIsOver = (phase == Phase.SYNCING || phase == Phase.STABLE) && nowMs >= phaseEndsMs;
    for (ClassicMember member : members.all()) {
      if (member.isSilent(nowMs) || (syncIsOver && member.owesSync())) {
        gone.add(member.id());
      }
    }
    gone.forEach(id -> remove(id, nowMs));
    endJoining(nowMs);
  }

  /** Returns a refusal if the request does not fit the group's members and their protocols. */
  Optional<ClassicGroupError> refusal(ClassicRequest.Join request) {
    String id = request.caller().memberId();
    Optional<ClassicGroupError> refusal =
        id.isEmpty() || (request.caller().instanceId().isEmpty() && pending.has(id))
            ? Optional.empty()
            : members.refusal(request.caller());
    return refusal.isEmpty() && !members.agree(request, protocolType)
        ? Optional.of(ClassicGroupError.INCONSISTENT_PROTOCOL)
        : refusal;
  }

  /** Returns a refusal if the caller is not a member of this generation. */
  Optional<ClassicGroupError> refusal(RequestingMember caller, int ofGeneration) {
    return members
        .refusal(caller)
        .or(
            () ->
                ofGeneration == generation
                    ? Optional.empty()
                    : Optional.of(ClassicGroupError.OTHER_GENERATION));
  }

  /** Lets a member in, or lets it join again. The request must not be {@link #refusal refused}. */
  ClassicReply<Joined> join(ClassicRequest.Join request, long nowMs) {
    RequestingMember caller = request.caller();
    Optional<ClassicMember> known = member(caller.memberId());
    Optional<ClassicMember> former = caller.instanceId().flatMap(members::ofInstance);
    if (known.isPresent()) {
      return joinAgain(known.get(), request, nowMs);
    }
    if (former.isPresent()) {
      return replace(former.get(), request, nowMs);
    }
    if (caller.memberId().isEmpty() && caller.instanceId().isEmpty() && request.idFirst()) {
      pending.add(request.newMemberId(), nowMs, request.client().sessionTimeoutMs());
      return ClassicReply.refused(ClassicGroupError.MEMBER_ID_REQUIRED);
    }
    pending.remove(caller.memberId());
    return await(newMember(request, nowMs), nowMs);
  }

  private ClassicMember newMember(ClassicRequest.Join request, long nowMs) {
    RequestingMember caller = request.caller();
    String id = caller.memberId().isEmpty() ? request.newMemberId() : caller.memberId();
    ClassicMember member =
        new ClassicMember(id, caller.instanceId(), request.client(), request.protocols(), nowMs);
    protocolType = request.protocolType();
    members.add(member);
    changed = true;
    return member;
  }

  private ClassicReply<Joined> joinAgain(
      ClassicMember member, ClassicRequest.Join request, long nowMs) {
    boolean isSame = member.protocols().equals(request.protocols());
    member.update(request.client(), request.protocols());
    member.touch(nowMs);
    protocolType = request.protocolType();
    boolean hasPlace =
        phase == Phase.SYNCING || (phase == Phase.STABLE && !member.id().equals(leader));
    return isSame && hasPlace ? new Ready<>(place(member, false)) : await(member, nowMs);
  }

  /**
   * Puts a restarted static member in the place of its former self. If it reads the same topics, it
   * gets the former assignment, and nobody else notices.
   */
  private ClassicReply<Joined> replace(
      ClassicMember former, ClassicRequest.Join request, long nowMs) {
    wake(former);
    members.remove(former.id());
    ClassicMember member = newMember(request, nowMs);
    member.assign(former.assignment());
    if (leader.equals(former.id())) {
      leader = member.id();
    }
    boolean isSame =
        member.supports(protocolName)
            && member.topics(protocolName).equals(former.topics(protocolName))
            && members.commonProtocol().equals(protocolName);
    return isSame && phase == Phase.STABLE
        ? new Ready<>(place(member, true))
        : await(member, nowMs);
  }

  private ClassicReply<Joined> await(ClassicMember member, long nowMs) {
    boolean isFirst = phase == Phase.EMPTY;
    beginJoining(nowMs);
    quiet.joins(isFirst, nowMs);
    wake(member);
    member.waitFor(AwaitedAnswer.JOIN, tickets.getAsLong());
    endJoining(nowMs);
    return joined(member.ticket(name));
  }

  /** Answers a member that waits to join. */
  ClassicReply<Joined> joined(Ticket ticket) {
    Optional<ClassicGroupError> refusal = refusal(ticket);
    if (refusal.isPresent()) {
      return ClassicReply.refused(refusal.get());
    }
    ClassicMember member = members.get(ticket.member().memberId());
    return member.waitsFor(AwaitedAnswer.JOIN)
        ? new Waiting<>(ticket, joiningMayEndMs())
        : new Ready<>(member.place().orElseGet(() -> place(member, false)));
  }

  private Optional<ClassicGroupError> refusal(Ticket ticket) {
    return members
        .refusal(ticket.member())
        .or(
            () ->
                members.get(ticket.member().memberId()).holds(ticket)
                    ? Optional.empty()
                    : Optional.of(ClassicGroupError.REBALANCING));
  }

  private void beginJoining(long nowMs) {
    if (phase == Phase.JOINING) {
      return;
    }
    phase = Phase.JOINING;
    phaseEndsMs = nowMs + members.rebalanceTimeoutMs();
    for (ClassicMember member : members.all()) {
      if (member.waitsFor(AwaitedAnswer.SYNC)) {
        wake(member);
        member.endWait(nowMs);
      }
      member.hasSynced();
    }
  }

  /** Returns the time at which this phase may end without another request. */
  private long joiningMayEndMs() {
    if (members.isEmpty()) {
      return 0;
    }
    return members.allJoined()
        ? Math.min(phaseEndsMs, Math.max(quiet.untilMs(), pending.heldUntilMs()))
        : phaseEndsMs;
  }

  /**
   * Begins the next generation if all members have joined, or if the time is over. Members that
   * have not joined are out then, except for static ones, whose sessions decide.
   */
  private void endJoining(long nowMs) {
    if (phase != Phase.JOINING || nowMs < joiningMayEndMs()) {
      return;
    }
    members.removeAbsent();
    Optional<ClassicMember> first = members.firstJoined();
    phaseEndsMs = nowMs + members.rebalanceTimeoutMs();
    if (first.isEmpty() && !members.isEmpty()) {
      return;
    }
    generation++;
    changed = true;
    if (first.isEmpty()) {
      phase = Phase.EMPTY;
      protocolName = "";
      leader = "";
      return;
    }
    if (member(leader).filter(member -> member.waitsFor(AwaitedAnswer.JOIN)).isEmpty()) {
      leader = first.get().id();
    }
    phase = Phase.SYNCING;
    protocolName = members.commonProtocol();
    for (ClassicMember member : members.all()) {
      if (member.waitsFor(AwaitedAnswer.JOIN)) {
        wake(member);
        member.endWait(nowMs);
        member.place(place(member, false));
      }
    }
  }

  private Joined place(ClassicMember member, boolean isUnchanged) {
    return new Joined(
        member.id(),
        generation,
        protocolType,
        protocolName,
        leader,
        isUnchanged,
        member.id().equals(leader) ? members.peers(protocolName) : List.of());
  }

  /**
   * Answers a member that asks for its assignment. The leader's request ends the wait of all
   * others.
   */
  ClassicReply<Synced> sync(ClassicRequest.Sync request, long nowMs) {
    Optional<ClassicGroupError> refusal =
        refusal(request.caller(), request.generation()).or(() -> syncRefusal(request));
    if (refusal.isPresent()) {
      return ClassicReply.refused(refusal.get());
    }
    ClassicMember member = members.get(request.caller().memberId());
    member.hasSynced();
    wake(member);
    member.waitFor(AwaitedAnswer.SYNC, tickets.getAsLong());
    if (phase == Phase.SYNCING && member.id().equals(leader)) {
      phase = Phase.STABLE;
      changed = true;
      for (ClassicMember each : members.all()) {
        each.assign(request.assignments().getOrDefault(each.id(), Assignment.NONE));
        if (each.waitsFor(AwaitedAnswer.SYNC)) {
          wake(each);
          each.endWait(nowMs);
        }
      }
    }
    if (phase == Phase.STABLE) {
      member.endWait(nowMs);
    }
    return synced(member.ticket(name));
  }

  private Optional<ClassicGroupError> syncRefusal(ClassicRequest.Sync request) {
    if (request.protocolType().filter(type -> !type.equals(protocolType)).isPresent()
        || request.protocolName().filter(one -> !one.equals(protocolName)).isPresent()) {
      return Optional.of(ClassicGroupError.INCONSISTENT_PROTOCOL);
    }
    return phase == Phase.JOINING ? Optional.of(ClassicGroupError.REBALANCING) : Optional.empty();
  }

  /** Answers a member that waits for its assignment. */
  ClassicReply<Synced> synced(Ticket ticket) {
    Optional<ClassicGroupError> refusal = refusal(ticket);
    if (refusal.isPresent()) {
      return ClassicReply.refused(refusal.get());
    }
    ClassicMember member = members.get(ticket.member().memberId());
    return switch (phase) {
      case SYNCING -> new Waiting<>(ticket, phaseEndsMs);
      case STABLE ->
          new Ready<>(new Synced(protocolType, protocolName, member.assignment().bytes()));
      case JOINING, EMPTY -> ClassicReply.refused(ClassicGroupError.REBALANCING);
    };
  }

  /** Keeps a member alive; tells it if it has to join again. */
  ClassicReply<Acknowledged> heartbeat(ClassicRequest.Heartbeat request, long nowMs) {
    Optional<ClassicGroupError> refusal = refusal(request.caller(), request.generation());
    if (refusal.isEmpty()) {
      members.get(request.caller().memberId()).touch(nowMs);
    }
    return refusal.isEmpty() && phase != Phase.JOINING
        ? new Ready<>(new Acknowledged())
        : ClassicReply.refused(refusal.orElse(ClassicGroupError.REBALANCING));
  }

  /** Removes a member, or an id that nobody has joined with. Returns a refusal if there is none. */
  Optional<ClassicGroupError> leave(RequestingMember caller, long nowMs) {
    if (caller.instanceId().isEmpty() && pending.remove(caller.memberId())) {
      return Optional.empty();
    }
    RequestingMember named =
        caller.memberId().isEmpty()
            ? caller
                .instanceId()
                .flatMap(members::ofInstance)
                .map(member -> new RequestingMember(member.id(), member.instanceId()))
                .orElse(caller)
            : caller;
    Optional<ClassicGroupError> refusal = members.refusal(named);
    if (refusal.isEmpty()) {
      remove(named.memberId(), nowMs);
      endJoining(nowMs);
    }
    return refusal;
  }

  /** Returns a refusal if the member may not commit now; else the commit is a sign of life. */
  Optional<ClassicGroupError> commit(RequestingMember caller, int ofGeneration, long nowMs) {
    Optional<ClassicGroupError> refusal = refusal(caller, ofGeneration);
    if (refusal.isEmpty()) {
      members.get(caller.memberId()).touch(nowMs);
    }
    return refusal.isEmpty() && phase == Phase.SYNCING
        ? Optional.of(ClassicGroupError.REBALANCING)
        : refusal;
  }

  private void remove(String memberId, long nowMs) {
    ClassicMember member = members.remove(memberId);
    changed = true;
    if (member != null) {
      wake(member);
    }
    beginJoining(nowMs);
  }

  private void wake(ClassicMember member) {
    if (!member.waitsFor(AwaitedAnswer.NONE)) {
      woken.add(member.ticket(name));
    }
  }

  /** Returns an upper estimate of the heap that the group takes. */
  long heapBytes() {
    return pending.heapBytes() + members.heapBytes();
  }

  /**
   * Checks what is always true.
   *
   * @throws IllegalStateException if it is not
   */
  void check() {
    require(members.isEmpty() == (phase == Phase.EMPTY), "members");
    require(phase == Phase.EMPTY || phase == Phase.JOINING || members.has(leader), "leader");
    for (ClassicMember member : members.all()) {
      require(!member.waitsFor(AwaitedAnswer.JOIN) || phase == Phase.JOINING, "waits to join");
      require(!member.waitsFor(AwaitedAnswer.SYNC) || phase == Phase.SYNCING, "waits to sync");
      require(
          phase == Phase.EMPTY || phase == Phase.JOINING || member.supports(protocolName),
          "protocol");
    }
  }

  private void require(boolean isTrue, String what) {
    if (!isTrue) {
      throw new IllegalStateException(
          "wrong %s: group=%s phase=%s generation=%d".formatted(what, name, phase, generation));
    }
  }

  /**
   * The ids of clients that have not joined with them yet. Clients do so at once, so a group waits
   * for them, but not long. Has one owner, the group.
   */
  private static final class PendingIds {
    /** The time for which a new id keeps the next generation from beginning. */
    private static final long HOLDS_MS = 1_000;

    private static final int BYTES = 512;

    private final Map<String, PendingId> ids = new HashMap<>();

    private record PendingId(long atMs, long endsMs) {}

    void add(String id, long nowMs, long lifeMs) {
      ids.put(id, new PendingId(nowMs, nowMs + lifeMs));
    }

    boolean has(String id) {
      return ids.containsKey(id);
    }

    /** Removes an id; returns whether it was there. */
    boolean remove(String id) {
      return ids.remove(id) != null;
    }

    void expire(long nowMs) {
      ids.values().removeIf(given -> nowMs >= given.endsMs());
    }

    boolean isEmpty() {
      return ids.isEmpty();
    }

    int size() {
      return ids.size();
    }

    /** Returns the time until which the group waits for the clients of these ids. */
    long heldUntilMs() {
      return ids.values().stream().mapToLong(given -> given.atMs() + HOLDS_MS).max().orElse(0);
    }

    long heapBytes() {
      return (long) BYTES * ids.size();
    }
  }

  /**
   * The time for which the first members of a group wait for company. So members that start
   * together get their partitions at once. One owner.
   */
  private static final class QuietTime {
    /** The time that the first member waits, and each further one. */
    static final long QUIET_MS = 500;

    /** The longest time for which further members extend the wait. */
    static final long LONGEST_QUIET_MS = 3_000;

    private long untilMs;
    private long limitMs;

    /** Notes that a member joins. */
    void joins(boolean isFirst, long nowMs) {
      if (isFirst) {
        limitMs = nowMs + LONGEST_QUIET_MS;
      }
      if (isFirst || nowMs < untilMs) {
        untilMs = Math.min(nowMs + QUIET_MS, limitMs);
      }
    }

    /** Ends the wait at this time. */
    void endsAt(long timeMs) {
      untilMs = timeMs;
    }

    /** Returns the time until which the members wait. */
    long untilMs() {
      return untilMs;
    }
  }
}
