package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.NamedTopicPartition;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.decision.GroupDraft;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Limits on classic groups. The records of a generation must fit in one Raft entry. Stateless. */
final class ClassicLimits {
  /** Equal to Kafka's default {@code group.min.session.timeout.ms}. */
  static final long MIN_SESSION_TIMEOUT_MS = 6_000;

  /** Equal to Kafka's default {@code group.max.session.timeout.ms}. */
  static final long MAX_SESSION_TIMEOUT_MS = 30 * 60_000;

  /** The maximum number of members in a group, including pending member ids. */
  static final int MAX_MEMBERS = 1_000;

  /** The most protocols of a member. Selecting the group's protocol takes quadratic time. */
  static final int MAX_PROTOCOLS = 100;

  /** The maximum total size of the protocol metadata of a group's members. */
  static final long MAX_METADATA_BYTES = 768 * 1024;

  /** The maximum total size of a generation's records. */
  static final long MAX_RECORD_BYTES = 3_000_000;

  private static final int MEMBER_BYTES = 1_024;
  private static final int PARTITION_BYTES = 160;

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
    boolean isNew = group.member(id).isEmpty();
    long bytes = request.protocols().stream().mapToLong(ClassicLimits::metadataBytes).sum();
    long growthBytes =
        ClassicMember.joiningHeapBytes(request.member().instanceId(), request.protocols())
            + ClassicRecords.maxHeapBytes(request.protocolType())
            - ClassicRecords.maxHeapBytes(group.protocolType());
    for (ClassicMember member : group.members()) {
      if (member.id().equals(id)) {
        growthBytes -= member.unassignedHeapBytes();
      } else {
        bytes += member.protocols().stream().mapToLong(ClassicLimits::metadataBytes).sum();
      }
    }
    return (isNew && !group.isPendingMember(id) && group.size() >= MAX_MEMBERS)
            || bytes > MAX_METADATA_BYTES
            || draft.checkGrowth(growthBytes).isPresent()
        ? Optional.of(KafkaGroupError.GROUP_FULL)
        : Optional.empty();
  }

  private static long metadataBytes(Protocol protocol) {
    return (long) protocol.name().length() + protocol.metadata().remaining();
  }

  /**
   * Fits the assignments into {@link #MAX_RECORD_BYTES}, if necessary by dropping the decoded
   * partition lists, which are only used for display.
   *
   * @return the assignments to persist, or empty if they are too large even without those lists
   */
  static Optional<Map<String, Assignment>> trimToFit(
      Map<String, Assignment> assignments, ClassicGroup group) {
    long bytes = 0;
    for (ClassicMember member : group.members()) {
      bytes += MEMBER_BYTES;
      for (Protocol protocol : member.protocols()) {
        bytes += 3 * metadataBytes(protocol) / 2;
        bytes += protocol.topics().stream().mapToLong(topic -> topic.length() + 3).sum();
      }
    }
    long partitionListBytes = 0;
    for (Assignment assignment : assignments.values()) {
      bytes += 3L * assignment.bytes().remaining() / 2;
      for (NamedTopicPartition partition : assignment.partitions()) {
        partitionListBytes += PARTITION_BYTES + partition.topic().length();
      }
    }
    if (bytes > MAX_RECORD_BYTES) {
      return Optional.empty();
    }
    if (bytes + partitionListBytes <= MAX_RECORD_BYTES) {
      return Optional.of(assignments);
    }
    Map<String, Assignment> trimmed = new HashMap<>();
    assignments.forEach(
        (id, assignment) -> trimmed.put(id, new Assignment(assignment.bytes(), List.of())));
    return Optional.of(trimmed);
  }
}
