package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicReply.Joined;
import io.ottla.state.group.classic.ClassicReply.Ticket;
import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.JoiningClient;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.classic.ClassicRequest.RequestingMember;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** A member of a classic group, as its coordinator has it in memory. Used by its group only. */
final class ClassicMember {
  private static final int FIXED_BYTES = 1_024;

  private final String id;
  private final Optional<String> instanceId;
  private JoiningClient client;
  private List<Protocol> protocols;
  private Assignment assignment = Assignment.NONE;
  private AwaitedAnswer wait = AwaitedAnswer.NONE;
  private long ticket;
  private Optional<Joined> place = Optional.empty();
  private boolean owesSync;
  private long lastSeenMs;

  /** The answer for which a member waits. */
  enum AwaitedAnswer {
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

  void assign(Assignment given) {
    assignment = given;
  }

  /** Replaces what the member said when it joined before. */
  void update(JoiningClient newClient, List<Protocol> newProtocols) {
    client = newClient;
    protocols = newProtocols;
  }

  boolean supports(String protocol) {
    return protocols.stream().anyMatch(one -> one.name().equals(protocol));
  }

  /** Returns what the member says about a protocol; empty if it does not support it. */
  ByteBuffer metadata(String protocol) {
    return find(protocol).map(Protocol::metadata).orElse(Assignment.NONE.bytes());
  }

  /** Returns the topics that the member reads under a protocol. */
  List<String> topics(String protocol) {
    return find(protocol).map(Protocol::topics).orElse(List.of());
  }

  private Optional<Protocol> find(String protocol) {
    return protocols.stream().filter(one -> one.name().equals(protocol)).findFirst();
  }

  void touch(long nowMs) {
    lastSeenMs = Math.max(lastSeenMs, nowMs);
  }

  /** Returns the time of the member's last request. A member that waits is seen now. */
  long lastSeenMs(long nowMs) {
    return wait == AwaitedAnswer.NONE ? lastSeenMs : nowMs;
  }

  /**
   * Returns whether the member was silent for too long. A member that waits cannot say anything.
   */
  boolean isSilent(long nowMs) {
    return wait == AwaitedAnswer.NONE && nowMs - lastSeenMs > client.sessionTimeoutMs();
  }

  boolean waitsFor(AwaitedAnswer one) {
    return wait == one;
  }

  /** Begins a wait, which ends the member's older one. */
  void waitFor(AwaitedAnswer one, long number) {
    wait = one;
    ticket = number;
  }

  void endWait(long nowMs) {
    wait = AwaitedAnswer.NONE;
    touch(nowMs);
  }

  boolean holds(Ticket one) {
    return ticket == one.number();
  }

  Ticket ticket(String group) {
    return new Ticket(group, new RequestingMember(id, instanceId), ticket);
  }

  /** The member's place in the generation in which it joined last. */
  Optional<Joined> place() {
    return place;
  }

  /** Tells the member its place. Until it asks for its assignment, it owes that request. */
  void place(Joined joined) {
    place = Optional.of(joined);
    owesSync = true;
  }

  boolean owesSync() {
    return owesSync;
  }

  void hasSynced() {
    owesSync = false;
    place = Optional.empty();
  }

  /** Returns an upper estimate of the heap that the member takes. */
  long heapBytes() {
    long bytes =
        FIXED_BYTES + assignment.bytes().remaining() + 24L * assignment.partitions().size();
    for (Protocol protocol : protocols) {
      bytes += 128 + protocol.metadata().remaining() + 64L * protocol.topics().size();
    }
    return bytes;
  }
}
