package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import io.ottla.state.group.classic.KafkaGroupReply.JoinResult;
import io.ottla.state.group.classic.KafkaGroupReply.Ticket;
import java.util.List;
import java.util.Optional;

/** The in-memory state of a classic group member. Not thread-safe; owned by its group. */
final class ClassicMember {
  private static final int OVERHEAD_BYTES = 1_024;

  private final String id;
  private final Optional<String> instanceId;
  private JoiningClient client;
  private List<Protocol> protocols;
  private Assignment assignment = Assignment.NONE;
  private AwaitedResponse awaited = AwaitedResponse.NONE;
  private long ticketId;
  private Optional<JoinResult> joinResult = Optional.empty();
  private boolean isSyncPending;
  private long lastSeenMs;

  /** The response that a member is waiting for. */
  enum AwaitedResponse {
    NONE,
    JOIN,
    SYNC
  }

  ClassicMember(
      String id,
      Optional<String> instanceId,
      JoiningClient client,
      List<Protocol> protocols,
      long nowMs) {
    this.id = id;
    this.instanceId = instanceId;
    this.client = client;
    this.protocols = protocols;
    this.lastSeenMs = nowMs;
  }

  String id() {
    return id;
  }

  Optional<String> instanceId() {
    return instanceId;
  }

  JoiningClient client() {
    return client;
  }

  List<Protocol> protocols() {
    return protocols;
  }

  Assignment assignment() {
    return assignment;
  }

  void assign(Assignment newAssignment) {
    assignment = newAssignment;
  }

  /** Replaces the client details and protocols when the member rejoins. */
  void update(JoiningClient newClient, List<Protocol> newProtocols) {
    client = newClient;
    protocols = newProtocols;
  }

  boolean supports(String protocol) {
    return protocols.stream().anyMatch(candidate -> candidate.name().equals(protocol));
  }

  /** Returns the member's metadata for a protocol, which is empty if it does not support it. */
  ProtocolMetadata metadata(String protocol) {
    return findProtocol(protocol).map(Protocol::metadata).orElse(ProtocolMetadata.NONE);
  }

  /** Returns the topics that the member subscribes to under a protocol. */
  List<String> topics(String protocol) {
    return metadata(protocol).topics();
  }

  private Optional<Protocol> findProtocol(String protocol) {
    return protocols.stream().filter(candidate -> candidate.name().equals(protocol)).findFirst();
  }

  void touch(long nowMs) {
    lastSeenMs = Math.max(lastSeenMs, nowMs);
  }

  /** Returns the time of the member's last request, or {@code nowMs} while a request is waiting. */
  long lastSeenMs(long nowMs) {
    return awaited == AwaitedResponse.NONE ? lastSeenMs : nowMs;
  }

  /**
   * Returns whether the session has timed out. A member that is waiting for a response cannot send
   * heartbeats, so it does not expire.
   */
  boolean isExpired(long nowMs) {
    return awaited == AwaitedResponse.NONE && nowMs - lastSeenMs > client.sessionTimeoutMs();
  }

  boolean isAwaiting(AwaitedResponse response) {
    return awaited == response;
  }

  /** Registers a waiting request, superseding the member's previous one. */
  void beginWait(AwaitedResponse response, long newTicketId) {
    awaited = response;
    ticketId = newTicketId;
  }

  void endWait(long nowMs) {
    awaited = AwaitedResponse.NONE;
    touch(nowMs);
  }

  boolean isCurrentTicket(Ticket ticket) {
    return ticketId == ticket.id();
  }

  Ticket ticket(String group) {
    return new Ticket(group, new RequestingMember(id, instanceId), ticketId);
  }

  /**
   * Returns the result of the member's last join, or empty once it has synced or another rebalance
   * has started.
   */
  Optional<JoinResult> joinResult() {
    return joinResult;
  }

  /** Stores the result of a join. The member is then expected to send a SyncGroup request. */
  void completeJoin(JoinResult joined) {
    joinResult = Optional.of(joined);
    isSyncPending = true;
  }

  boolean isSyncPending() {
    return isSyncPending;
  }

  void clearPendingSync() {
    isSyncPending = false;
    joinResult = Optional.empty();
  }

  /** Returns an upper estimate of the member's heap usage, without its lists of topics. */
  long heapBytes() {
    return unassignedHeapBytes()
        + assignment.bytes().remaining()
        + 24L * assignment.partitions().size();
  }

  /** Returns the part of {@link #heapBytes} that the member's JoinGroup request determines. */
  long unassignedHeapBytes() {
    return joiningHeapBytes(instanceId, protocols);
  }

  /** Returns the heap usage of a member that joins with these fields. */
  static long joiningHeapBytes(Optional<String> instanceId, List<Protocol> protocols) {
    long bytes = OVERHEAD_BYTES + 2L * instanceId.map(String::length).orElse(0);
    for (Protocol protocol : protocols) {
      bytes += 128 + ClassicRecords.maxHeapBytes(protocol.name());
      bytes += protocol.metadata().unsharedBytes();
    }
    return bytes;
  }
}
