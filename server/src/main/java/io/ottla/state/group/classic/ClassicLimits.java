package io.ottla.state.group.classic;

import io.ottla.state.group.classic.ClassicRequest.Assignment;
import io.ottla.state.group.classic.ClassicRequest.CommittedPartition;
import io.ottla.state.group.classic.ClassicRequest.Protocol;
import io.ottla.state.group.decision.GroupMemoryLimit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The bounds of classic groups. A generation's records must fit into one entry. Stateless. */
final class ClassicLimits {
  /** The shortest session, as Kafka's default {@code group.min.session.timeout.ms}. */
  static final long SHORTEST_SESSION_MS = 6_000;

  /** The longest session, as Kafka's default {@code group.max.session.timeout.ms}. */
  static final long LONGEST_SESSION_MS = 30 * 60_000;

  /** The largest number of members of a group, with those that are about to join. */
  static final int MOST_MEMBERS = 1_000;

  /** The most that all members of a group may say about their protocols, in bytes. */
  static final long MOST_METADATA_BYTES = 768 * 1024;

  /** The largest size of a generation's records. */
  static final long MOST_RECORD_BYTES = 3_000_000;

  private static final int MEMBER_BYTES = 1_024;
  private static final int PARTITION_BYTES = 160;

  private ClassicLimits() {}

  /** Returns a refusal if the client may not join with these settings, or the group is full. */
  static Optional<ClassicGroupError> refusal(
      ClassicRequest.Join request, ClassicGroup group, GroupMemoryLimit room) {
    long sessionMs = request.client().sessionTimeoutMs();
    if (sessionMs < SHORTEST_SESSION_MS || sessionMs > LONGEST_SESSION_MS) {
      return Optional.of(ClassicGroupError.BAD_SESSION_TIMEOUT);
    }
    String id = request.caller().memberId();
    boolean isNew = group.member(id).isEmpty();
    long bytes = request.protocols().stream().mapToLong(ClassicLimits::metadataBytes).sum();
    for (ClassicMember member : group.members()) {
      if (!member.id().equals(id)) {
        bytes += member.protocols().stream().mapToLong(ClassicLimits::metadataBytes).sum();
      }
    }
    return (isNew && group.size() >= MOST_MEMBERS)
            || bytes > MOST_METADATA_BYTES
            || (isNew && !room.hasRoomFor(MEMBER_BYTES + 3 * bytes))
        ? Optional.of(ClassicGroupError.GROUP_FULL)
        : Optional.empty();
  }

  private static long metadataBytes(Protocol protocol) {
    return (long) protocol.name().length() + protocol.metadata().remaining();
  }

  /**
   * Returns the assignments as they can be recorded. If they are too large with the names of the
   * partitions, they go without, since only people read these. Empty if they are too large anyway.
   */
  static Optional<Map<String, Assignment>> recordable(
      Map<String, Assignment> assignments, ClassicGroup group) {
    long bytes = 0;
    for (ClassicMember member : group.members()) {
      bytes += MEMBER_BYTES;
      for (Protocol protocol : member.protocols()) {
        bytes += 3 * metadataBytes(protocol) / 2;
        bytes += protocol.topics().stream().mapToLong(topic -> topic.length() + 3).sum();
      }
    }
    long named = 0;
    for (Assignment assignment : assignments.values()) {
      bytes += 3L * assignment.bytes().remaining() / 2;
      for (CommittedPartition partition : assignment.partitions()) {
        named += PARTITION_BYTES + partition.topic().length();
      }
    }
    if (bytes > MOST_RECORD_BYTES) {
      return Optional.empty();
    }
    if (bytes + named <= MOST_RECORD_BYTES) {
      return Optional.of(assignments);
    }
    Map<String, Assignment> bare = new HashMap<>();
    assignments.forEach((id, one) -> bare.put(id, new Assignment(one.bytes(), List.of())));
    return Optional.of(bare);
  }
}
