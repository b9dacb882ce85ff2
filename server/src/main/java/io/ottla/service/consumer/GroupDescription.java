package io.ottla.service.consumer;

import io.ottla.service.consumer.offset.OffsetsResult.PartitionProgress;
import io.ottla.service.consumer.poll.PollResult;
import io.ottla.state.group.model.MemberClient;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * The user-facing description of a consumer group. Immutable.
 *
 * @param offsetsPartition the partition of {@code __consumer_offsets} that stores the group
 */
public record GroupDescription(
    Summary summary,
    String protocol,
    List<MemberDescription> members,
    List<OwnedPartition> partitions,
    int offsetsPartition) {

  /**
   * Returns the sum of the known lags of the partitions, in offsets. Empty if some lag is unknown,
   * and all other partitions are empty.
   */
  public OptionalLong lag() {
    long sum = withKnownLag().mapToLong(progress -> progress.lag().orElseThrow()).sum();
    boolean isKnown =
        sum > 0
            || withKnownLag().count() == partitions.size()
            || withKnownLag().anyMatch(progress -> progress.committed().isPresent());
    return isKnown ? OptionalLong.of(sum) : OptionalLong.empty();
  }

  /**
   * Returns the maximum time lag of the partitions that count towards {@link #lag}, in
   * milliseconds. Empty if it is unknown for any of them.
   */
  public OptionalLong lagMs() {
    List<OptionalLong> lags = withKnownLag().map(PartitionProgress::lagMs).toList();
    return lag().isEmpty() || lags.contains(OptionalLong.empty())
        ? OptionalLong.empty()
        : OptionalLong.of(lags.stream().mapToLong(OptionalLong::getAsLong).max().orElse(0));
  }

  private Stream<PartitionProgress> withKnownLag() {
    return partitions.stream()
        .map(OwnedPartition::progress)
        .filter(progress -> progress.lag().isPresent());
  }

  /**
   * A summary of a group, for listings.
   *
   * @param members the number of active members
   */
  public record Summary(
      String group, String cluster, GroupState state, int generation, int members) {}

  /**
   * A member of the group.
   *
   * @param consumerId the consumer id; empty unless the member is an HTTP consumer
   * @param lastSeenMs the time of the member's last request; see {@link ConsumerSummary}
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
   * The group's progress in one partition, and the partition's owner.
   *
   * @param owner the consumer id of the member that owns the partition; empty if no HTTP consumer
   *     owns it
   * @param failure the uncommitted event on which a consumer has failed, if one was reported
   */
  public record OwnedPartition(
      PartitionProgress progress, OptionalLong owner, Optional<FailedEvent> failure) {}

  /**
   * An event on which the group's consumers have failed.
   *
   * @param error that of the latest report; empty unless the principal may consume the event
   * @param count the number of reports
   */
  public record FailedEvent(
      long offset, Optional<String> error, long count, Instant firstAt, Instant lastAt) {}
}
