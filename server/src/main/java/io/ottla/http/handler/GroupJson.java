package io.ottla.http.handler;

import io.ottla.service.consumer.GroupDescription;
import io.ottla.service.consumer.GroupDescription.FailedEvent;
import io.ottla.service.consumer.GroupDescription.MemberDescription;
import io.ottla.service.consumer.GroupDescription.OwnedPartition;
import io.ottla.service.consumer.GroupDescription.Summary;
import io.ottla.service.consumer.offset.OffsetsResult.PartitionProgress;
import io.ottla.service.consumer.poll.PollResult.NamedPartition;
import io.ottla.state.metadata.Names;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/** JSON representation of a consumer group, with its members, offsets and lag. */
record GroupJson(
    String group,
    String cluster,
    String state,
    int generation,
    String protocol,
    List<MemberJson> members,
    List<ProgressJson> partitions,
    OptionalLong lag,
    OptionalLong lagMs,
    String offsetsTopic,
    int offsetsPartition) {

  /** A member of the group. */
  private record MemberJson(
      String memberId,
      OptionalLong consumerId,
      Optional<String> clientId,
      Optional<String> address,
      boolean active,
      Instant lastSeenAt,
      List<String> topics,
      long sessionTimeoutMs,
      boolean autoCommit,
      List<NamedPartition> assignment,
      List<NamedPartition> revoking) {

    static MemberJson of(MemberDescription member) {
      return new MemberJson(
          member.memberId(),
          member.consumerId(),
          member.client().id(),
          member.client().address(),
          member.active(),
          Instant.ofEpochMilli(member.lastSeenMs()),
          member.settings().topics(),
          member.settings().sessionTimeoutMs(),
          member.settings().autoCommit(),
          member.assignment(),
          member.revoking());
    }
  }

  /** The group's offsets and lag in one partition, and the consumer to which it is assigned. */
  private record ProgressJson(
      String topic,
      int partition,
      OptionalLong consumerId,
      OptionalLong position,
      OptionalLong committed,
      long endOffset,
      long lastStableOffset,
      OptionalLong lag,
      OptionalLong lagMs,
      Optional<FailedEvent> failure) {

    static ProgressJson of(OwnedPartition partition) {
      PartitionProgress progress = partition.progress();
      return new ProgressJson(
          progress.topic(),
          progress.partition(),
          partition.owner(),
          progress.position(),
          progress.committed(),
          progress.endOffset(),
          progress.lastStableOffset(),
          progress.lag(),
          progress.lagMs(),
          partition.failure());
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
        group.members().stream().map(MemberJson::of).toList(),
        group.partitions().stream().map(ProgressJson::of).toList(),
        group.lag(),
        group.lagMs(),
        Names.CONSUMER_OFFSETS,
        group.offsetsPartition());
  }

  static String state(Summary group) {
    return group.state().name().toLowerCase(Locale.ROOT);
  }
}
