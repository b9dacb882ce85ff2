package io.ottla.cluster.api;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.datagroup.RequiredRetention;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.storage.segment.SegmentSummary;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;

/**
 * Checks that neither compaction nor retention would remove events before queues can deliver them.
 * Stateless.
 */
public final class QueueConstraints {
  private static final int MAX_LISTED_QUEUES = 10;
  private static final long MS_PER_HOUR = 3_600_000;

  /** How far ahead {@link #expiringOffsets} looks. */
  private static final long EXPIRY_MARGIN_MS = 600_000;

  private QueueConstraints() {}

  /**
   * Throws {@code TOPIC_COMPACTED} if the configuration enables compaction for a topic name that
   * queues consume. The metadata state machine enforces the same rule; this check serves callers
   * that need the answer before they submit a command.
   */
  public static void checkCompaction(ClusterView view, String topic, TopicConfig config) {
    var conflict = view.compactionConflict(topic, config);
    if (conflict.isPresent()) {
      throw toError(conflict.get()).exception();
    }
  }

  /**
   * Converts the state machine's rejection of a topic's configuration to {@code TOPIC_COMPACTED}.
   */
  public static ServiceError toError(MetadataResult.CompactionConflict conflict) {
    List<String> queues = conflict.queues();
    String names =
        queues.size() <= MAX_LISTED_QUEUES
            ? String.join(", ", queues)
            : String.join(", ", queues.subList(0, MAX_LISTED_QUEUES)) + ", ...";
    return ServiceError.of(
            ErrorCode.TOPIC_COMPACTED,
            ("topic %s cannot be compacted, because its queues and webhooks (%s) would miss events:"
                    + " delete them first, or use another topic")
                .formatted(conflict.topic(), names))
        .inField("cleanup_policy");
  }

  /**
   * Throws {@code DELAY_EXCEEDS_RETENTION} unless the topic retains an event until its delay has
   * ended.
   *
   * @param ageMs how much of the retention has already passed for the event
   */
  public static void checkDelay(Topic topic, long ageMs, long delayMs) {
    if (retainsLongerThan(topic.config(), ageMs + delayMs)) {
      return;
    }
    throw new ServiceException(
        ErrorCode.DELAY_EXCEEDS_RETENTION,
        ("the event is due in %s, but topic %s may delete it in %s: use a shorter delay,"
                + " or raise the topic's retention_hours to at least %d")
            .formatted(
                format(delayMs),
                topic.name(),
                format(Math.max(0, topic.config().retentionMs() - ageMs)),
                hoursAbove(ageMs + delayMs)));
  }

  /**
   * Checks a change of a topic's retention against the events that are not due yet. If the change
   * reduces retention, blocks to query the leaders of the topic's partitions. An event that is
   * published concurrently may be missed.
   *
   * @throws ServiceException {@code DELAY_EXCEEDS_RETENTION} if such an event would be deleted, or
   *     {@code NO_LEADER} if that cannot be determined and the topic has queues
   */
  public static void checkRetention(ServingCluster cluster, Topic topic, TopicConfig config) {
    boolean reducesTime = timeLimitMs(config) < timeLimitMs(topic.config());
    boolean reducesSize = sizeLimitBytes(config) < sizeLimitBytes(topic.config());
    if (!reducesTime && !reducesSize) {
      return;
    }
    var query = new LeaderQuery.ScheduledRetention(topic.id(), cluster.clock().now());
    RequiredRetention required = RequiredRetention.NONE;
    for (int group : new TreeSet<>(topic.groupOfPartition())) {
      try {
        required = required.max(cluster.dataGroup(group).queryLeader(query));
      } catch (ServiceException e) {
        if (!cluster.view().queuesOf(topic.name()).isEmpty()) {
          throw e;
        }
      }
    }
    if (reducesTime && !retainsLongerThan(config, required.ageMs())) {
      String conflict =
          "is due %s after it was stored, but would be deleted after %s"
              .formatted(format(required.ageMs()), format(config.retentionMs()));
      throw retentionTooLow(topic, conflict, "retention_hours", hoursAbove(required.ageMs()));
    }
    if (reducesSize && config.retentionBytes() <= required.newerBytes()) {
      String conflict =
          "is not due yet, but is outside the newest %d bytes of its partition"
              .formatted(config.retentionBytes());
      throw retentionTooLow(topic, conflict, "retention_bytes", required.newerBytes() + 1);
    }
  }

  /**
   * Returns, by partition, the offset below which a lowered retention is about to delete events
   * that queues read. These are the segments that expire within ten minutes, or are not entirely
   * within the size limit. If a limit is lowered and the topic has queues, blocks to query the
   * leaders.
   */
  public static Map<Integer, Long> expiringOffsets(
      ServingCluster cluster, Topic topic, TopicConfig config) {
    long maxAgeMs = ifLowered(timeLimitMs(topic.config()), timeLimitMs(config));
    long maxBytes = ifLowered(sizeLimitBytes(topic.config()), sizeLimitBytes(config));
    if (Math.min(maxAgeMs, maxBytes) == Long.MAX_VALUE
        || cluster.view().queuesOf(topic.name()).isEmpty()) {
      return Map.of();
    }
    Map<Integer, Long> offsets = new HashMap<>();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      var query = new LeaderQuery.ListSegments(new PartitionId(topic.id(), partition));
      List<SegmentSummary> segments = cluster.dataGroup(topic, partition).queryLeader(query);
      offsets.put(partition, firstRetainedOffset(cluster, segments, maxAgeMs, maxBytes));
    }
    return offsets;
  }

  private static long ifLowered(long oldLimit, long newLimit) {
    return newLimit < oldLimit ? newLimit : Long.MAX_VALUE;
  }

  private static long firstRetainedOffset(
      ServingCluster cluster, List<SegmentSummary> segments, long maxAgeMs, long maxBytes) {
    long remainingBytes = segments.stream().mapToLong(SegmentSummary::sizeBytes).sum();
    for (SegmentSummary segment : segments) {
      // Includes unconfirmed downtime, which is about to count.
      long originMs = cluster.clock().ageOriginMs(segment.lastAppendTimeMs());
      long ageMs = cluster.clock().millis() - originMs + EXPIRY_MARGIN_MS;
      if (ageMs <= maxAgeMs && remainingBytes <= maxBytes) {
        return segment.baseOffset();
      }
      remainingBytes -= segment.sizeBytes();
    }
    return Long.MAX_VALUE;
  }

  private static ServiceException retentionTooLow(
      Topic topic, String conflict, String setting, long minimum) {
    return ServiceError.of(
            ErrorCode.DELAY_EXCEEDS_RETENTION,
            ("an event of topic %s %s: set %s to at least %d, wait until the event is due, or"
                 + " delete it with DELETE /topic/%s/events?partition=P&before=OFFSET&force=true")
                .formatted(topic.name(), conflict, setting, minimum, topic.name()))
        .inField(setting)
        .exception();
  }

  private static boolean retainsLongerThan(TopicConfig config, long ageMs) {
    return timeLimitMs(config) > ageMs;
  }

  private static long timeLimitMs(TopicConfig config) {
    return config.retentionEnabled() && config.retentionMs() >= 0
        ? config.retentionMs()
        : Long.MAX_VALUE;
  }

  private static long sizeLimitBytes(TopicConfig config) {
    return config.retentionEnabled() && config.retentionBytes() >= 0
        ? config.retentionBytes()
        : Long.MAX_VALUE;
  }

  private static long hoursAbove(long durationMs) {
    return durationMs / MS_PER_HOUR + 1;
  }

  private static String format(long durationMs) {
    return durationMs < MS_PER_HOUR
        ? durationMs + " ms"
        : String.format(
            Locale.ROOT, "%d ms (%.1f hours)", durationMs, (double) durationMs / MS_PER_HOUR);
  }
}
