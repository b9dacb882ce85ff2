package io.ottla.state.group.model;

import io.ottla.state.group.model.Member.Ownership;
import java.nio.charset.StandardCharsets;

/** Upper estimates of the size of groups, on the heap of one replica and as records. Stateless. */
public final class GroupSize {
  /**
   * The maximum size of a record that may be decided. A longer record would not fit into an entry
   * with others of its round, and would make them fail too.
   */
  static final long MOST_RECORD_BYTES = 2_500_000;

  private static final int GROUP_BYTES = 512;
  private static final int MEMBER_BYTES = 512;

  /** The size of one owned partition: its place in a map, its name and its epoch. */
  public static final int OWNERSHIP_BYTES = 136;

  /** The size of a commit without its metadata. The owner of a partition may commit at any time. */
  public static final int COMMIT_BYTES = 176;

  private static final int TOPIC_BYTES = 128;

  /**
   * The size of a topic's entry in a record, without the topic's name: ids, numbers and field
   * names.
   */
  private static final int JSON_BYTES = 128;

  private GroupSize() {}

  /**
   * Returns the heap that the group takes, including commits that its members may add without a
   * check.
   */
  public static long heapBytes(Group group) {
    if (group.isEmpty()) {
      return 0;
    }
    long bytes = GROUP_BYTES + 2L * group.name().length();
    long owned = 0;
    for (Member member : group.members().values()) {
      owned += member.owned().size();
      bytes +=
          MEMBER_BYTES + member.metadata().length() + 8L * member.subscription().topics().size();
    }
    for (CommittedOffset offset : group.offsets().values()) {
      bytes += 2L * offset.metadata().length();
    }
    int topics = group.header().map(header -> header.topics().size()).orElse(0);
    return bytes
        + OWNERSHIP_BYTES * owned
        + COMMIT_BYTES * Math.max(owned, group.offsets().size())
        + (long) TOPIC_BYTES * topics;
  }

  /** Returns whether the record is short enough to be decided. */
  public static boolean fits(GroupRecord record) {
    long bytes =
        switch (record) {
          case GroupRecord.MemberSet(String _, Member member) -> jsonBytes(member);
          case GroupRecord.GroupSet(String _, GroupHeader header) ->
              header.topics().values().stream()
                  .mapToLong(topic -> JSON_BYTES + topic.name().length())
                  .sum();
          case GroupRecord.GroupRemoved _,
              GroupRecord.MemberRemoved _,
              GroupRecord.OffsetSet _,
              GroupRecord.OffsetRemoved _,
              GroupRecord.Unknown _ ->
              0;
        };
    return bytes <= MOST_RECORD_BYTES;
  }

  private static long jsonBytes(Member member) {
    long bytes = member.metadata().getBytes(StandardCharsets.UTF_8).length;
    for (String topic : member.subscription().topics()) {
      bytes += topic.length() + 3;
    }
    for (Ownership ownership : member.owned().values()) {
      bytes += JSON_BYTES + ownership.topic().length();
    }
    return bytes;
  }
}
