package io.ottla.state.group.model;

/**
 * A record in {@code __consumer_offsets}. Group state changes only by applying these records. A
 * record replaces earlier ones with the same key, and the {@code *Removed} types are tombstones.
 * See {@link GroupRecordJson} for the format. Immutable.
 */
public sealed interface GroupRecord {
  /** Returns the name of the affected group. */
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
}
