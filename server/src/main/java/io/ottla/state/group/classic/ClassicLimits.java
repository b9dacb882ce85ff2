package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.decision.GroupDraft;
import io.ottla.state.group.model.TopicLists;
import java.util.List;
import java.util.Optional;

/** Limits on classic groups. Stateless. */
final class ClassicLimits {
  /** Equal to Kafka's default {@code group.min.session.timeout.ms}. */
  static final long MIN_SESSION_TIMEOUT_MS = 6_000;

  /** Equal to Kafka's default {@code group.max.session.timeout.ms}. */
  static final long MAX_SESSION_TIMEOUT_MS = 30 * 60_000;

  /** The maximum number of members in a group, including pending member ids. */
  static final int MAX_MEMBERS = 1_000;

  /** The most protocols of a member. Selecting the group's protocol takes quadratic time. */
  static final int MAX_PROTOCOLS = 100;

  /**
   * The maximum size of a member's protocols, and that of its assignment. Its record then fits in
   * one Raft entry.
   */
  static final long MAX_MEMBER_BYTES = 768 * 1024;

  private ClassicLimits() {}

  /**
   * Returns an error if the session timeout is out of range, or the join would exceed the member,
   * metadata or memory limit.
   */
  static Optional<KafkaGroupError> validateJoin(
      ClassicRequest.Join request, ClassicGroup group, GroupDraft draft) {
    long sessionTimeoutMs = request.client().sessionTimeoutMs();
    if (sessionTimeoutMs < MIN_SESSION_TIMEOUT_MS || sessionTimeoutMs > MAX_SESSION_TIMEOUT_MS) {
      return Optional.of(KafkaGroupError.INVALID_SESSION_TIMEOUT);
    }
    // A restarted static member replaces its previous instance.
    String id =
        request
            .member()
            .instanceId()
            .flatMap(group::staticMember)
            .map(ClassicMember::id)
            .orElse(request.member().memberId());
    if (group.member(id).isEmpty() && !group.isPendingMember(id) && group.size() >= MAX_MEMBERS) {
      return Optional.of(KafkaGroupError.TOO_MANY_MEMBERS);
    }
    if (request.protocols().stream().mapToLong(ClassicLimits::sizeBytes).sum() > MAX_MEMBER_BYTES) {
      return Optional.of(KafkaGroupError.MEMBER_TOO_LARGE);
    }
    List<ClassicMember> others =
        group.members().stream().filter(member -> !member.id().equals(id)).toList();
    long subscriptionBytes =
        largestBytes(request.protocols())
            + others.stream().mapToLong(member -> largestBytes(member.protocols())).sum();
    if (subscriptionBytes > request.maxSubscriptionBytes()) {
      return Optional.of(KafkaGroupError.SUBSCRIPTIONS_TOO_LARGE);
    }
    TopicLists topicLists = ClassicMembers.topicListsOf(others);
    request.protocols().forEach(protocol -> topicLists.share(protocol.topics()));
    long growthBytes =
        ClassicMember.joiningHeapBytes(request.member().instanceId(), request.protocols())
            - group.member(id).map(ClassicMember::unassignedHeapBytes).orElse(0L)
            + ClassicMembers.heapBytes(topicLists)
            - ClassicMembers.heapBytes(ClassicMembers.topicListsOf(group.members()))
            + ClassicRecords.maxHeapBytes(request.protocolType())
            - ClassicRecords.maxHeapBytes(group.protocolType());
    return draft.checkGrowth(growthBytes).map(_ -> KafkaGroupError.GROUP_FULL);
  }

  private static long sizeBytes(Protocol protocol) {
    return ClassicRecords.maxHeapBytes(protocol.name()) + protocol.metadata().sizeBytes();
  }

  /** The leader receives each member's metadata for one protocol, which is not selected yet. */
  private static long largestBytes(List<Protocol> protocols) {
    long bytes = 0;
    for (Protocol protocol : protocols) {
      bytes = Math.max(bytes, protocol.metadata().sizeBytes());
    }
    return bytes;
  }

  /** Returns whether no member's assignment is too large. */
  static boolean allowsAssignments(ClassicRequest.Sync request) {
    return request.assignments().values().stream()
        .allMatch(assignment -> assignment.bytes().remaining() <= MAX_MEMBER_BYTES);
  }
}
