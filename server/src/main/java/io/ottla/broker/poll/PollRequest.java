package io.ottla.broker.poll;

import io.ottla.broker.read.ReadLimits;
import io.ottla.groups.state.StartFrom;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * A consumer's request for its next events.
 *
 * @param topic may be absent if {@code consumerId} is given; the consumer's subscription then
 *     applies
 * @param consumerId if absent, the consumer of the cursor or, without a cursor, a new one
 * @param group if absent, a new consumer is alone in the group {@code consumer-<id>}
 * @param from the place where a group without a commit starts
 * @param cursor if present, reading continues exactly after the answer that had this cursor
 * @param sessionTimeout the time that a new consumer may be silent
 * @param autoCommit the settings by which later polls commit earlier answers
 * @param paused partitions that this poll does not read. The consumer keeps them and its positions
 *     in them. A stream ignores this and reads all partitions
 */
public record PollRequest(
    Optional<String> cluster,
    Optional<String> topic,
    Optional<Long> consumerId,
    Optional<String> group,
    StartFrom from,
    Optional<String> cursor,
    AutoCommit autoCommit,
    Duration sessionTimeout,
    ReadLimits limits,
    Set<PollResult.NamedPartition> paused) {

  /**
   * The settings by which later polls commit delivered events.
   *
   * @param enabled if absent, the consumer's own setting applies; a new consumer commits
   * @param interval the shortest time between two automatic commits
   */
  public record AutoCommit(Optional<Boolean> enabled, Duration interval) {}
}
