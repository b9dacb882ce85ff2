package io.ottla.state.group.model;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A record in {@code __consumer_offsets}. Group state changes only by applying these records. A
 * record replaces earlier ones with the same key, and the {@code *Removed} types are tombstones.
 * See {@link GroupRecordJson} for the format. Immutable.
 */
public sealed interface GroupRecord {
  /** Returns the name of the affected group, or an empty string for {@link Unknown}. */
  String group();

  /** Creates or replaces a group's header. */
  record GroupSet(String group, GroupHeader header) implements GroupRecord {}

  /** The tombstone for a group's header. Members and offsets have separate tombstones. */
  record GroupRemoved(String group) implements GroupRecord {}

  /** Creates a member or replaces its entire state. */
  record MemberSet(String group, Member member) implements GroupRecord {}

  /** The tombstone for a member that left or expired. */
  record MemberRemoved(String group, String memberId) implements GroupRecord {}

  /** Sets the committed offset of a partition. */
  record OffsetSet(String group, TopicPartition partition, CommittedOffset offset)
      implements GroupRecord {}

  /**
   * The tombstone for a committed offset, written when the offset, its topic or its group is
   * deleted.
   *
   * @param topic the topic name in the key of the offset's record
   */
  record OffsetRemoved(String group, TopicPartition partition, String topic)
      implements GroupRecord {}

  /** A record of a type introduced by a newer version, preserved byte for byte. */
  record Unknown(ByteBuffer key, Optional<ByteBuffer> value) implements GroupRecord {
    @Override
    public String group() {
      return "";
    }
  }
}
