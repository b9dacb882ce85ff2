package io.ottla.state.group.model;

import io.ottla.state.group.model.Member.Ownership;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Upper estimates of a group's heap usage on one replica, and of the size of its records.
 * Stateless.
 */
public final class GroupSize {
  /**
   * The maximum size of a record. A larger one would not fit in a Raft entry together with the
   * other records of its proposal, and would cause them to fail too.
   */
  static final long MAX_RECORD_BYTES = 2_500_000;

  private static final int GROUP_BYTES = 512;
  private static final int MEMBER_BYTES = 512;

  /** The heap usage of one owned partition: its map entry, name and epoch. */
  public static final int OWNERSHIP_BYTES = 136;

  /**
   * The heap usage of a committed offset, excluding its metadata. Counted in advance for every
   * owned partition, because the owner may commit at any time.
   */
  public static final int COMMIT_BYTES = 176;

  private static final int TOPIC_BYTES = 128;

  /** The heap usage of a string without its characters. */
  private static final int STRING_BYTES = 48;

  /**
   * The serialized size of a topic or partition entry (ids, numbers and field names), excluding the
   * topic name.
   */
  private static final int JSON_ENTRY_BYTES = 128;

  /** The quotes and the comma of a name in JSON, which exceed Kafka's prefix for its length. */
  private static final int NAME_DELIMITER_BYTES = 3;

  private static final long MAX_JSON_BYTES_PER_CHAR = 6;

  private GroupSize() {}

  /**
   * Estimates the group's heap usage, including the partitions that its members can be assigned and
   * the offsets that they can commit without a further memory check.
   */
  public static long heapBytes(Group group) {
    if (group.isEmpty()) {
      return 0;
    }
    long bytes = GROUP_BYTES + 2L * group.name().length() + subscribedNameBytes(group);
    bytes += 2L * group.header().map(header -> header.metadata().length()).orElse(0);
    long ownedPartitions = 0;
    for (Member member : group.members().values()) {
      ownedPartitions += member.owned().size();
      bytes +=
          MEMBER_BYTES
              + 2L * member.id().length()
              + member.metadata().length()
              + member
                  .subscription()
                  .filter()
                  .map(text -> STRING_BYTES + 2L * text.length())
                  .orElse(0L);
    }
    for (CommittedOffset offset : group.offsets().values()) {
      bytes += 2L * offset.metadata().length();
    }
    ownedPartitions = Math.max(ownedPartitions, subscribedPartitions(group));
    int topicCount = group.header().map(header -> header.topics().size()).orElse(0);
    return bytes
        + OWNERSHIP_BYTES * ownedPartitions
        + COMMIT_BYTES * Math.max(ownedPartitions, group.offsets().size())
        + (long) TOPIC_BYTES * topicCount;
  }

  /**
   * Counts each distinct list once, because members share it, and each name once, because names are
   * interned. The topics need not exist, so no other limit covers their names.
   */
  private static long subscribedNameBytes(Group group) {
    long bytes = 0;
    Set<String> names = new HashSet<>();
    for (List<String> topics : group.topicLists().distinct()) {
      bytes += 8L * topics.size();
      names.addAll(topics);
    }
    return bytes + names.stream().mapToLong(name -> STRING_BYTES + 2L * name.length()).sum();
  }

  /**
   * Returns the size of the group's subscriptions when the list of topics is repeated for each
   * member, as in its description and in the records of separate decisions.
   */
  public static long subscriptionBytes(Group group) {
    Map<List<String>, Long> bytesByList = TopicLists.newMap();
    long bytes = 0;
    for (Member member : group.members().values()) {
      bytes += bytesByList.computeIfAbsent(member.subscription().topics(), GroupSize::listBytes);
    }
    return bytes;
  }

  /** Returns the serialized size of a list of names. */
  public static long listBytes(List<String> names) {
    long bytes = 0;
    for (String name : names) {
      bytes += name.getBytes(StandardCharsets.UTF_8).length + NAME_DELIMITER_BYTES;
    }
    return bytes;
  }

  /** Counts unassigned partitions too, so that moving a partition never needs more memory. */
  private static long subscribedPartitions(Group group) {
    return group.members().isEmpty() || group.header().isEmpty()
        ? 0
        : group.header().get().topics().values().stream()
            .mapToLong(GroupHeader.GroupTopic::partitions)
            .sum();
  }

  /** Returns whether the record's estimated size is within {@link #MAX_RECORD_BYTES}. */
  public static boolean fitsRecordLimit(GroupRecord record) {
    long bytes =
        switch (record) {
          case GroupRecord.MemberSet(String _, Member member) -> jsonBytes(member);
          case GroupRecord.GroupSet(String _, GroupHeader header) ->
              header.topics().values().stream()
                  .mapToLong(topic -> JSON_ENTRY_BYTES + topic.name().length())
                  .sum();
          case GroupRecord.GroupRemoved _,
              GroupRecord.MemberRemoved _,
              GroupRecord.OffsetSet _,
              GroupRecord.OffsetRemoved _ ->
              0;
        };
    return bytes <= MAX_RECORD_BYTES;
  }

  private static long jsonBytes(Member member) {
    long bytes = member.metadata().getBytes(StandardCharsets.UTF_8).length;
    bytes += MAX_JSON_BYTES_PER_CHAR * member.subscription().filter().orElse("").length();
    bytes += listBytes(member.subscription().topics());
    for (Ownership ownership : member.owned().values()) {
      bytes += JSON_ENTRY_BYTES + ownership.topic().length();
    }
    return bytes;
  }
}
