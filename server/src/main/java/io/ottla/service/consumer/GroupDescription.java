package io.ottla.service.consumer;

import io.ottla.service.consumer.offset.OffsetsResult.PartitionProgress;
import io.ottla.service.consumer.poll.PollEvents.PollResult;
import io.ottla.state.group.model.MemberClient;
import java.util.List;
import java.util.OptionalLong;

/**
 * A consumer group as its users see it. Immutable.
 *
 * @param lag the sum of the lags of its partitions
 * @param offsetsPartition the partition of {@code __consumer_offsets} that holds the group
 */
public record GroupDescription(
    Summary summary,
    String protocol,
    List<MemberDescription> members,
    List<OwnedPartition> partitions,
    long lag,
    int offsetsPartition) {

  /** Returns the longest lag of its partitions as a time; empty if one is not known. */
  public OptionalLong lagMs() {
    List<OptionalLong> all = partitions.stream().map(one -> one.progress().lagMs()).toList();
    return all.contains(OptionalLong.empty())
        ? OptionalLong.empty()
        : OptionalLong.of(all.stream().mapToLong(OptionalLong::getAsLong).max().orElse(0));
  }

  /**
   * The entry of a group in a list of groups.
   *
   * @param members the number of active members
   */
  public record Summary(
      String group, String cluster, GroupState state, int generation, int members) {}

  /**
   * A member of the group.
   *
   * @param consumerId empty if the member does not use Ottla's own protocol
   * @param lastSeenMs as in {@link ConsumerSummary}
   */
  public record MemberDescription(
      String memberId,
      OptionalLong consumerId,
      MemberClient client,
      boolean active,
      long lastSeenMs,
      ConsumerSettings settings,
      List<PollResult.NamedPartition> assignment,
      List<PollResult.NamedPartition> revoking) {}

  /**
   * A partition of the group.
   *
   * @param owner the consumer id of the member that owns the partition; empty if there is none
   */
  public record OwnedPartition(PartitionProgress progress, OptionalLong owner) {}
}
