package io.ottla.cluster.api;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataResult;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.PartitionJobs;
import io.ottla.storage.segment.SegmentSummary;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks what a topic's compaction and retention mean for its queues. Stateless. */
public final class QueueConstraints {
  private static final int MAX_LISTED_QUEUES = 10;

  /** How far ahead the effects of a lowered retention are projected. */
  public static final long EXPIRY_MARGIN_MS = 600_000;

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
   * Returns, by partition, the offset below which a lowered retention is about to delete events,
   * unless a job holds them. These are the segments that expire within ten minutes, or are not
   * entirely within the size limit and older than a {@linkplain PartitionJobs#holdPeriodMs hold
   * period}. If a limit is lowered and the topic has queues, blocks to query the leaders.
   */
  public static Map<Integer, Long> expiringOffsets(
      ServingCluster cluster, Topic topic, TopicConfig config) {
    long maxAgeMs = ifLowered(timeLimitMs(topic.config()), timeLimitMs(config));
    long maxBytes = ifLowered(sizeLimitBytes(topic.config()), sizeLimitBytes(config));
    if (Math.min(maxAgeMs, maxBytes) == Long.MAX_VALUE
        || cluster.view().queuesOf(topic.name()).isEmpty()) {
      return Map.of();
    }
    boolean holdsDeadLetters = cluster.featureLevel() >= FeatureLevel.V2_0;
    long heldMs = holdsDeadLetters ? PartitionJobs.holdPeriodMs(config.retentionMs()) : 0;
    Map<Integer, Long> offsets = new HashMap<>();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      var query = new LeaderQuery.ListSegments(new PartitionId(topic.id(), partition));
      List<SegmentSummary> segments = cluster.dataGroup(topic, partition).queryLeader(query);
      offsets.put(partition, firstRetainedOffset(cluster, segments, maxAgeMs, maxBytes, heldMs));
    }
    return offsets;
  }

  private static long ifLowered(long oldLimit, long newLimit) {
    return newLimit < oldLimit ? newLimit : Long.MAX_VALUE;
  }

  private static long firstRetainedOffset(
      ServingCluster cluster,
      List<SegmentSummary> segments,
      long maxAgeMs,
      long maxBytes,
      long heldMs) {
    long remainingBytes = segments.stream().mapToLong(SegmentSummary::sizeBytes).sum();
    for (SegmentSummary segment : segments) {
      // Includes unconfirmed downtime, which is about to count.
      long originMs = cluster.clock().ageOriginMs(segment.lastAppendTimeMs());
      long ageMs = cluster.clock().millis() - originMs + EXPIRY_MARGIN_MS;
      if (ageMs <= maxAgeMs && (remainingBytes <= maxBytes || ageMs <= heldMs)) {
        return segment.baseOffset();
      }
      remainingBytes -= segment.sizeBytes();
    }
    return Long.MAX_VALUE;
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
}
