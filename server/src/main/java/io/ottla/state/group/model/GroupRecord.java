package io.ottla.state.group.model;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * One record of {@code __consumer_offsets}: the only thing that changes a group. A later record
 * replaces earlier ones of the same key, and a {@code …Removed} is a tombstone. {@link
 * GroupRecordJson} describes the bytes. Immutable.
 */
public sealed interface GroupRecord {
  /** The name of the group that the record changes; empty for {@link Unknown}. */
  String group();

  /** The group's own state. */
  record GroupSet(String group, GroupHeader header) implements GroupRecord {}

  /** The tombstone of the group's own state; its members and offsets have their own tombstones. */
  record GroupRemoved(String group) implements GroupRecord {}

  /** A member's whole state. */
  record MemberSet(String group, Member member) implements GroupRecord {}

  /** The tombstone of a member that has left or was forgotten. */
  record MemberRemoved(String group, String memberId) implements GroupRecord {}

  /** A commit. */
  record OffsetSet(String group, TopicPartition partition, CommittedOffset offset)
      implements GroupRecord {}

  /**
   * The tombstone of a commit whose topic or group was removed.
   *
   * @param topic the topic's name in the commit's key
   */
  record OffsetRemoved(String group, TopicPartition partition, String topic)
      implements GroupRecord {}

  /** A record of a type that only a newer version knows; kept byte for byte. */
  record Unknown(ByteBuffer key, Optional<ByteBuffer> value) implements GroupRecord {
    @Override
    public String group() {
      return "";
    }
  }
}
