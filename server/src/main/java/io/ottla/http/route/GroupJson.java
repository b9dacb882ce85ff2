package io.ottla.http.route;

import io.ottla.broker.consumer.GroupDescription;
import io.ottla.broker.consumer.GroupDescription.MemberDescription;
import io.ottla.broker.consumer.GroupDescription.OwnedPartition;
import io.ottla.broker.consumer.GroupDescription.Summary;
import io.ottla.broker.offset.OffsetsResult.PartitionProgress;
import io.ottla.broker.poll.PollResult.TopicPartition;
import io.ottla.metadata.Names;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;

/** A consumer group with its members and its progress. */
record GroupJson(
    String group,
    String cluster,
    String state,
    int generation,
    String protocol,
    List<Member> members,
    List<Partition> partitions,
    long lag,
    OptionalLong lagMs,
    String offsetsTopic,
    int offsetsPartition) {

  /** A member of the group. */
  private record Member(
      String memberId,
      OptionalLong consumerId,
      boolean active,
      List<String> topics,
      long sessionTimeoutMs,
      boolean autoCommit,
      List<TopicPartition> assignment,
      List<TopicPartition> revoking) {

    static Member of(MemberDescription member) {
      return new Member(
          member.memberId(),
          member.consumerId(),
          member.active(),
          member.settings().topics(),
          member.settings().sessionTimeoutMs(),
          member.settings().autoCommit(),
          member.assignment(),
          member.revoking());
    }
  }

  /** The progress of the group in one partition, and the consumer that owns the partition. */
  private record Partition(
      String topic,
      int partition,
      OptionalLong owner,
      OptionalLong position,
      OptionalLong committed,
      long endOffset,
      long lag,
      OptionalLong lagMs) {

    static Partition of(OwnedPartition owned) {
      PartitionProgress progress = owned.progress();
      return new Partition(
          progress.topic(),
          progress.partition(),
          owned.owner(),
          progress.position(),
          progress.committed(),
          progress.endOffset(),
          progress.lag(),
          progress.lagMs());
    }
  }

  static GroupJson of(GroupDescription group) {
    Summary summary = group.summary();
    return new GroupJson(
        summary.group(),
        summary.cluster(),
        state(summary),
        summary.generation(),
        group.protocol(),
        group.members().stream().map(Member::of).toList(),
        group.partitions().stream().map(Partition::of).toList(),
        group.lag(),
        group.lagMs(),
        Names.CONSUMER_OFFSETS,
        group.offsetsPartition());
  }

  static String state(Summary group) {
    return group.state().name().toLowerCase(Locale.ROOT);
  }
}
