package io.ottla.service.consumer.poll;

import io.ottla.service.fetch.reader.ReadLimits;
import io.ottla.state.group.model.MemberClient;
import io.ottla.state.group.model.StartFrom;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;

/**
 * A consumer's request for its next events.
 *
 * @param topic optional for an existing consumer, whose subscription then applies
 * @param consumerId if empty, the consumer is taken from the cursor or, without a cursor, is
 *     created
 * @param group if empty, a new consumer is standalone, in the implicit group {@code consumer-<id>}
 * @param from where to start in partitions without a committed offset
 * @param cursor if present, reading resumes immediately after the response that returned this
 *     cursor, and otherwise at the consumer's last commit or seek
 * @param autoCommit the auto-commit settings
 * @param sessionTimeout the session timeout of a new consumer
 * @param paused partitions to exclude from this poll. They stay assigned and keep their positions.
 *     Ignored by streams
 * @param client identifies the client application of a new consumer
 * @param filter the text of a valid filter for a new consumer. An existing consumer must have the
 *     same one, which also applies if this is empty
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
    Set<PollResult.NamedPartition> paused,
    MemberClient client,
    Optional<String> filter) {

  /** Returns this request without its cursor. */
  public PollRequest withoutCursor() {
    return new PollRequest(
        cluster,
        topic,
        consumerId,
        group,
        from,
        Optional.empty(),
        autoCommit,
        sessionTimeout,
        limits,
        paused,
        client,
        filter);
  }

  /**
   * Auto-commit settings. With auto-commit, a poll commits its cursor.
   *
   * @param enabled if empty, the consumer's existing setting applies, or true for a new consumer
   * @param interval the minimum time between automatic commits
   */
  public record AutoCommit(Optional<Boolean> enabled, Duration interval) {}
}
