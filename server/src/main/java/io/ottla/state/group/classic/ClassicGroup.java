package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicDescription.Phase;
import io.ottla.state.group.classic.ClassicMember.AwaitedResponse;
import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupReply.Acknowledged;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ready;
import io.ottla.state.group.classic.KafkaGroupReply.SyncResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ticket;
import io.ottla.state.group.classic.KafkaGroupReply.Waiting;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The membership and rebalance state machine of one classic group. Not thread-safe; owned by the
 * coordinator.
 *
 * <p>In {@code JOINING}, the group waits for all members to join. It then starts a new generation
 * and, in {@code SYNCING}, waits for the leader's assignment. It stays {@code STABLE} until a
 * member joins, leaves or changes its metadata.
 *
 * <p>Invariants between requests (see {@link #checkInvariants}):
 *
 * <ul>
 *   <li>A generation is never reused, and its members do not change. A partition therefore has one
 *       owner per generation, provided that the leader assigns it only once.
 *   <li>JoinGroup requests wait only in {@code JOINING} and SyncGroup requests only in {@code
 *       SYNCING}, so every waiting request eventually completes.
 *   <li>Except in {@code JOINING}, the leader of a non-empty group is one of its members.
 * </ul>
 */
final class ClassicGroup {
  private final String name;
  private final LongSupplier ticketIds;
  private final ClassicMembers members = new ClassicMembers();
  private final PendingIds pendingIds = new PendingIds();
  private final InitialRebalanceDelay initialDelay = new InitialRebalanceDelay();
  private final List<Ticket> pendingWakeups = new ArrayList<>();
  private Phase phase = Phase.EMPTY;
  private int generation;
  private boolean dirty;
  private String protocolType = "";
  private String protocolName = "";
  private String leaderId = "";
  private long topicsVersion = Long.MIN_VALUE;

  /** The time at which members that have not joined or synced are removed. */
  private long phaseDeadlineMs;

  /**
   * Creates an empty group.
   *
   * @param ticketIds supplies a unique id for each waiting request
   */
  ClassicGroup(String name, int generation, LongSupplier ticketIds) {
    this.name = name;
    this.generation = generation;
    this.ticketIds = ticketIds;
  }

  /**
   * Restores the members that an earlier coordinator persisted.
   *
   * @param isComplete whether the members have assignments for the current generation; if not, they
   *     must rejoin
   */
  void restore(
      String type,
      String protocol,
      String storedLeaderId,
      Collection<ClassicMember> storedMembers,
      boolean isComplete,
      long nowMs) {
    protocolType = type;
    storedMembers.forEach(members::add);
    if (members.isEmpty()) {
      return;
    }
    protocolName = protocol;
    leaderId =
        members.contains(storedLeaderId) ? storedLeaderId : members.all().iterator().next().id();
    phase = isComplete ? Phase.STABLE : Phase.JOINING;
    phaseDeadlineMs = nowMs + members.rebalanceTimeoutMs();
    initialDelay.expireAt(nowMs);
  }

  /**
   * Advances an empty group to the stored generation, which may have increased under another
   * protocol.
   */
  void catchUpGeneration(int storedGeneration) {
    if (members.isEmpty()) {
      generation = Math.max(generation, storedGeneration);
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

  /**
   * Returns the protocol selected for the current generation, or an empty string if the group is
   * empty.
   */
  String protocolName() {
    return protocolName;
  }

  String leaderId() {
    return leaderId;
  }

  Collection<ClassicMember> members() {
    return members.all();
  }

  Optional<ClassicMember> member(String id) {
    return members.find(id);
  }

  /** Returns whether the group has neither members nor pending member ids. */
  boolean isUnused() {
    return members.isEmpty() && pendingIds.isEmpty();
  }

  boolean isPendingMember(String id) {
    return pendingIds.contains(id);
  }

  Optional<ClassicMember> staticMember(String instanceId) {
    return members.findByInstanceId(instanceId);
  }

  int size() {
    return members.size() + pendingIds.size();
  }

  /** Clears the dirty flag, and returns whether there were changes to persist. */
  boolean clearDirty() {
    boolean wasDirty = dirty;
    dirty = false;
    return wasDirty;
  }

  /** Records the version of the topic metadata, and returns whether it has changed. */
  boolean updateTopicsVersion(long version) {
    boolean hasChanged = version != topicsVersion;
    topicsVersion = version;
    return hasChanged;
  }

  /** Returns and clears the tickets of waiting requests whose reply has changed. */
  List<Ticket> drainWakeups() {
    List<Ticket> tickets = List.copyOf(pendingWakeups);
    pendingWakeups.clear();
    return tickets;
  }

  /** Removes expired members and pending ids, and completes the join phase if it is due. */
  void processTimeouts(long nowMs) {
    pendingIds.expire(nowMs);
    List<String> expiredIds = new ArrayList<>();
    boolean syncTimedOut =
        (phase == Phase.SYNCING || phase == Phase.STABLE) && nowMs >= phaseDeadlineMs;
    for (ClassicMember member : members.all()) {
      if (member.isExpired(nowMs) || (syncTimedOut && member.isSyncPending())) {
        expiredIds.add(member.id());
      }
    }
    expiredIds.forEach(id -> remove(id, nowMs));
    maybeCompleteJoin(nowMs);
  }

  /**
   * Returns an error if the member is unknown or fenced, or its protocols are incompatible with the
   * group's.
   */
  Optional<KafkaGroupError> validateJoin(ClassicRequest.Join request) {
    String id = request.member().memberId();
    Optional<KafkaGroupError> error =
        id.isEmpty() || (request.member().instanceId().isEmpty() && pendingIds.contains(id))
            ? Optional.empty()
            : members.validateMember(request.member());
    return error.isEmpty() && !members.isCompatible(request, protocolType)
        ? Optional.of(KafkaGroupError.INCONSISTENT_PROTOCOL)
        : error;
  }

  /** Returns an error unless the request is from a member and has the current generation. */
  Optional<KafkaGroupError> validateMember(RequestingMember requester, int requestGeneration) {
    return members
        .validateMember(requester)
        .or(() ->
            requestGeneration == generation
                ? Optional.empty()
                : Optional.of(KafkaGroupError.ILLEGAL_GENERATION));
  }

  /**
   * Handles a JoinGroup request from a new or existing member. The request must have passed {@code
   * validateJoin}.
   */
  KafkaGroupReply<JoinResult> join(ClassicRequest.Join request, long nowMs) {
    RequestingMember requester = request.member();
    Optional<ClassicMember> existing = member(requester.memberId());
    Optional<ClassicMember> previous = requester.instanceId().flatMap(members::findByInstanceId);
    if (existing.isPresent()) {
      return rejoin(existing.get(), request, nowMs);
    }
    if (previous.isPresent()) {
      return replaceStaticMember(previous.get(), request, nowMs);
    }
    if (requester.memberId().isEmpty()
        && requester.instanceId().isEmpty()
        && request.requireKnownMemberId()) {
      pendingIds.add(request.newMemberId(), nowMs, request.client().sessionTimeoutMs());
      return KafkaGroupReply.rejected(KafkaGroupError.MEMBER_ID_REQUIRED);
    }
    pendingIds.remove(requester.memberId());
    return enqueueJoin(addMember(request, nowMs), nowMs);
  }

  private ClassicMember addMember(ClassicRequest.Join request, long nowMs) {
    RequestingMember requester = request.member();
    String id = requester.memberId().isEmpty() ? request.newMemberId() : requester.memberId();
    ClassicMember member =
        new ClassicMember(
            id,
            requester.instanceId(),
            request.client(),
            members.share(request.protocols()),
            nowMs);
    protocolType = request.protocolType();
    members.add(member);
    dirty = true;
    return member;
  }

  private KafkaGroupReply<JoinResult> rejoin(
      ClassicMember member, ClassicRequest.Join request, long nowMs) {
    boolean unchanged = member.protocols().equals(request.protocols());
    member.update(request.client(), members.share(request.protocols()));
    member.touch(nowMs);
    protocolType = request.protocolType();
    boolean canSkipRebalance =
        phase == Phase.SYNCING || (phase == Phase.STABLE && !member.id().equals(leaderId));
    return unchanged && canSkipRebalance
        ? new Ready<>(joinResult(member, false))
        : enqueueJoin(member, nowMs);
  }

  /**
   * Replaces the previous instance of a restarted static member (KIP-345). If the group is stable
   * and the subscription is unchanged, the member inherits the assignment without a rebalance.
   */
  private KafkaGroupReply<JoinResult> replaceStaticMember(
      ClassicMember previous, ClassicRequest.Join request, long nowMs) {
    wake(previous);
    members.remove(previous.id());
    ClassicMember member = addMember(request, nowMs);
    member.assign(previous.assignment());
    if (leaderId.equals(previous.id())) {
      leaderId = member.id();
    }
    boolean unchanged =
        member.supports(protocolName)
            && member.topics(protocolName).equals(previous.topics(protocolName))
            && members.selectProtocol().equals(protocolName);
    return unchanged && phase == Phase.STABLE
        ? new Ready<>(joinResult(member, true))
        : enqueueJoin(member, nowMs);
  }

  private KafkaGroupReply<JoinResult> enqueueJoin(ClassicMember member, long nowMs) {
    boolean isFirst = phase == Phase.EMPTY;
    prepareRebalance(nowMs);
    initialDelay.onJoin(isFirst, nowMs);
    wake(member);
    member.beginWait(AwaitedResponse.JOIN, ticketIds.getAsLong());
    maybeCompleteJoin(nowMs);
    return pollJoin(member.ticket(name));
  }

  /** Returns the current reply to a waiting JoinGroup request. */
  KafkaGroupReply<JoinResult> pollJoin(Ticket ticket) {
    Optional<KafkaGroupError> error = validateTicket(ticket);
    if (error.isPresent()) {
      return KafkaGroupReply.rejected(error.get());
    }
    ClassicMember member = members.get(ticket.member().memberId());
    return member.isAwaiting(AwaitedResponse.JOIN)
        ? new Waiting<>(ticket, joinDeadlineMs())
        : new Ready<>(member.joinResult().orElseGet(() -> joinResult(member, false)));
  }

  private Optional<KafkaGroupError> validateTicket(Ticket ticket) {
    return members
        .validateMember(ticket.member())
        .or(() ->
            members.get(ticket.member().memberId()).isCurrentTicket(ticket)
                ? Optional.empty()
                : Optional.of(KafkaGroupError.REBALANCING));
  }

  private void prepareRebalance(long nowMs) {
    if (phase == Phase.JOINING) {
      return;
    }
    phase = Phase.JOINING;
    phaseDeadlineMs = nowMs + members.rebalanceTimeoutMs();
    for (ClassicMember member : members.all()) {
      if (member.isAwaiting(AwaitedResponse.SYNC)) {
        wake(member);
        member.endWait(nowMs);
      }
      member.clearPendingSync();
    }
  }

  /** Returns when the join phase can complete if no further request arrives. */
  private long joinDeadlineMs() {
    if (members.isEmpty()) {
      return 0;
    }
    return members.allJoined()
        ? Math.min(
            phaseDeadlineMs, Math.max(initialDelay.deadlineMs(), pendingIds.graceDeadlineMs()))
        : phaseDeadlineMs;
  }

  /**
   * Starts the next generation if all members have joined or the rebalance timeout has elapsed.
   * Dynamic members that have not joined are removed; static members remain until their sessions
   * expire.
   */
  private void maybeCompleteJoin(long nowMs) {
    if (phase != Phase.JOINING || nowMs < joinDeadlineMs()) {
      return;
    }
    members.removeUnjoinedDynamicMembers();
    Optional<ClassicMember> firstJoined = members.firstJoined();
    phaseDeadlineMs = nowMs + members.rebalanceTimeoutMs();
    if (firstJoined.isEmpty() && !members.isEmpty()) {
      return;
    }
    generation++;
    dirty = true;
    if (firstJoined.isEmpty()) {
      phase = Phase.EMPTY;
      protocolName = "";
      leaderId = "";
      return;
    }
    if (member(leaderId).filter(member -> member.isAwaiting(AwaitedResponse.JOIN)).isEmpty()) {
      leaderId = firstJoined.get().id();
    }
    phase = Phase.SYNCING;
    protocolName = members.selectProtocol();
    for (ClassicMember member : members.all()) {
      if (member.isAwaiting(AwaitedResponse.JOIN)) {
        wake(member);
        member.endWait(nowMs);
        member.completeJoin(joinResult(member, false));
      }
    }
  }

  private JoinResult joinResult(ClassicMember member, boolean skipAssignment) {
    return new JoinResult(
        member.id(),
        generation,
        protocolType,
        protocolName,
        leaderId,
        skipAssignment,
        member.id().equals(leaderId) ? members.memberMetadata(protocolName) : List.of());
  }

  /**
   * Handles a SyncGroup request. The leader's request carries the assignment and completes the
   * waiting requests of all other members.
   */
  KafkaGroupReply<SyncResult> sync(ClassicRequest.Sync request, long nowMs) {
    Optional<KafkaGroupError> error =
        validateMember(request.member(), request.generation()).or(() -> validateSync(request));
    if (error.isPresent()) {
      return KafkaGroupReply.rejected(error.get());
    }
    ClassicMember member = members.get(request.member().memberId());
    member.clearPendingSync();
    wake(member);
    member.beginWait(AwaitedResponse.SYNC, ticketIds.getAsLong());
    if (phase == Phase.SYNCING && member.id().equals(leaderId)) {
      phase = Phase.STABLE;
      dirty = true;
      for (ClassicMember assignee : members.all()) {
        assignee.assign(request.assignments().getOrDefault(assignee.id(), Assignment.NONE));
        if (assignee.isAwaiting(AwaitedResponse.SYNC)) {
          wake(assignee);
          assignee.endWait(nowMs);
        }
      }
    }
    if (phase == Phase.STABLE) {
      member.endWait(nowMs);
    }
    return pollSync(member.ticket(name));
  }

  private Optional<KafkaGroupError> validateSync(ClassicRequest.Sync request) {
    if (request.protocolType().filter(type -> !type.equals(protocolType)).isPresent()
        || request.protocolName().filter(protocol -> !protocol.equals(protocolName)).isPresent()) {
      return Optional.of(KafkaGroupError.INCONSISTENT_PROTOCOL);
    }
    return phase == Phase.JOINING ? Optional.of(KafkaGroupError.REBALANCING) : Optional.empty();
  }

  /** Returns the current reply to a waiting SyncGroup request. */
  KafkaGroupReply<SyncResult> pollSync(Ticket ticket) {
    Optional<KafkaGroupError> error = validateTicket(ticket);
    if (error.isPresent()) {
      return KafkaGroupReply.rejected(error.get());
    }
    ClassicMember member = members.get(ticket.member().memberId());
    return switch (phase) {
      case SYNCING -> new Waiting<>(ticket, phaseDeadlineMs);
      case STABLE ->
          new Ready<>(new SyncResult(protocolType, protocolName, member.assignment().bytes()));
      case JOINING, EMPTY -> KafkaGroupReply.rejected(KafkaGroupError.REBALANCING);
    };
  }

  /** Keeps a member's session alive. Returns an error if the member must rejoin. */
  KafkaGroupReply<Acknowledged> heartbeat(ClassicRequest.Heartbeat request, long nowMs) {
    Optional<KafkaGroupError> error = validateMember(request.member(), request.generation());
    if (error.isEmpty()) {
      members.get(request.member().memberId()).touch(nowMs);
    }
    return error.isEmpty() && phase != Phase.JOINING
        ? new Ready<>(new Acknowledged())
        : KafkaGroupReply.rejected(error.orElse(KafkaGroupError.REBALANCING));
  }

  /** Removes a member or a pending member id. Returns an error if it is unknown or fenced. */
  Optional<KafkaGroupError> leave(RequestingMember requester, long nowMs) {
    if (requester.instanceId().isEmpty() && pendingIds.remove(requester.memberId())) {
      return Optional.empty();
    }
    RequestingMember resolved =
        requester.memberId().isEmpty()
            ? requester
                .instanceId()
                .flatMap(members::findByInstanceId)
                .map(member -> new RequestingMember(member.id(), member.instanceId()))
                .orElse(requester)
            : requester;
    Optional<KafkaGroupError> error = members.validateMember(resolved);
    if (error.isEmpty()) {
      remove(resolved.memberId(), nowMs);
      maybeCompleteJoin(nowMs);
    }
    return error;
  }

  /**
   * Returns an error if the member may not commit now. A commit from a current member also counts
   * as a heartbeat. As in Kafka, only a transaction may commit in {@code SYNCING}, because a
   * producer does not retry.
   */
  Optional<KafkaGroupError> validateCommit(
      RequestingMember requester, int requestGeneration, boolean isTransactional, long nowMs) {
    Optional<KafkaGroupError> error = validateMember(requester, requestGeneration);
    if (error.isEmpty()) {
      members.get(requester.memberId()).touch(nowMs);
    }
    return error.isEmpty() && phase == Phase.SYNCING && !isTransactional
        ? Optional.of(KafkaGroupError.REBALANCING)
        : error;
  }

  /** Removes a member, and starts a rebalance. */
  void remove(String memberId, long nowMs) {
    ClassicMember member = members.remove(memberId);
    dirty = true;
    if (member != null) {
      wake(member);
    }
    prepareRebalance(nowMs);
  }

  private void wake(ClassicMember member) {
    if (!member.isAwaiting(AwaitedResponse.NONE)) {
      pendingWakeups.add(member.ticket(name));
    }
  }

  /** Returns an upper estimate of the group's heap usage. */
  long heapBytes() {
    return ClassicRecords.maxHeapBytes(protocolType) + pendingIds.heapBytes() + members.heapBytes();
  }

  /**
   * Checks the class invariants.
   *
   * @throws IllegalStateException if one is violated
   */
  void checkInvariants() {
    require(members.isEmpty() == (phase == Phase.EMPTY), "members");
    require(phase == Phase.EMPTY || phase == Phase.JOINING || members.contains(leaderId), "leader");
    for (ClassicMember member : members.all()) {
      require(!member.isAwaiting(AwaitedResponse.JOIN) || phase == Phase.JOINING, "awaiting join");
      require(!member.isAwaiting(AwaitedResponse.SYNC) || phase == Phase.SYNCING, "awaiting sync");
      require(
          phase == Phase.EMPTY || phase == Phase.JOINING || member.supports(protocolName),
          "protocol");
    }
  }

  private void require(boolean condition, String invariant) {
    if (!condition) {
      throw new IllegalStateException(
          "group invariant violated (%s): group=%s phase=%s generation=%d"
              .formatted(invariant, name, phase, generation));
    }
  }

  /**
   * Member ids that have been issued but not yet used to join (KIP-394). Clients normally rejoin
   * immediately, so a rebalance waits for them briefly. Not thread-safe; owned by the group.
   */
  private static final class PendingIds {
    /** How long a newly issued id delays the next generation. */
    private static final long JOIN_GRACE_MS = 1_000;

    private static final int BYTES_PER_ID = 512;

    private final Map<String, PendingId> ids = new HashMap<>();

    private record PendingId(long issuedAtMs, long expiresAtMs) {}

    void add(String id, long nowMs, long timeoutMs) {
      ids.put(id, new PendingId(nowMs, nowMs + timeoutMs));
    }

    boolean contains(String id) {
      return ids.containsKey(id);
    }

    /** Removes an id, and returns whether it was present. */
    boolean remove(String id) {
      return ids.remove(id) != null;
    }

    void expire(long nowMs) {
      ids.values().removeIf(pendingId -> nowMs >= pendingId.expiresAtMs());
    }

    boolean isEmpty() {
      return ids.isEmpty();
    }

    int size() {
      return ids.size();
    }

    /**
     * Returns the time until which pending ids delay the next generation, or 0 if there are none.
     */
    long graceDeadlineMs() {
      return ids.values().stream()
          .mapToLong(pendingId -> pendingId.issuedAtMs() + JOIN_GRACE_MS)
          .max()
          .orElse(0);
    }

    long heapBytes() {
      return (long) BYTES_PER_ID * ids.size();
    }
  }

  /**
   * Delays the first rebalance of an empty group, so that members that start together join the same
   * generation. Corresponds to Kafka's {@code group.initial.rebalance.delay.ms}. Not thread-safe.
   */
  private static final class InitialRebalanceDelay {
    /** The delay after the latest join. */
    static final long DELAY_MS = 500;

    /** The maximum total delay, measured from the first join. */
    static final long MAX_DELAY_MS = 3_000;

    private long deadlineMs;
    private long maxDeadlineMs;

    /** Starts the delay for the first member, or extends it if it is still running. */
    void onJoin(boolean isFirst, long nowMs) {
      if (isFirst) {
        maxDeadlineMs = nowMs + MAX_DELAY_MS;
      }
      if (isFirst || nowMs < deadlineMs) {
        deadlineMs = Math.min(nowMs + DELAY_MS, maxDeadlineMs);
      }
    }

    /** Ends the delay at the given time. */
    void expireAt(long timeMs) {
      deadlineMs = timeMs;
    }

    /** Returns the time at which the delay ends. */
    long deadlineMs() {
      return deadlineMs;
    }
  }
}
