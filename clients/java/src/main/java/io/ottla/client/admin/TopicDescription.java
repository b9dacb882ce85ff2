package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A description of a topic. Immutable.
 *
 * @param topicId the topic id, which is never reused, even if the topic is recreated with the same
 *     name
 * @param name the topic name, unique in its cluster
 * @param cluster the cluster name
 * @param internal whether this is an internal topic, written only by the server
 * @param partitions the number of partitions
 * @param retentionMs the retention time in milliseconds; -1 for unlimited
 * @param retentionBytes the retention size per partition; -1 for unlimited
 * @param retentionNote why a partition is larger than {@code retentionBytes}; null if none is
 * @param segmentBytes the size at which a log segment is rolled
 * @param compression the compression codec
 * @param cleanupPolicy {@code delete}, {@code compact}, both, or {@code none}
 * @param maxRecordBytes the maximum record size
 * @param timestampType {@code create_time} or {@code log_append_time}
 * @param minIdWindowMs the time in milliseconds for which an event id is recognized
 * @param idWindowMs the current deduplication window in milliseconds, which is the shortest of the
 *     partitions. Null unless this topic alone was described and all its partitions have a leader
 * @param replicationFactor the replication factor that was declared for Kafka clients, or null if
 *     there is none
 * @param configs the settings that were given, sorted by their Kafka names
 * @param createdAt the creation time, in ISO 8601
 * @param queues the names of the queues and webhooks that consume the topic
 * @param partitionDetails the partitions, sorted by number
 * @param json the JSON returned by the server
 */
@Experimental
public record TopicDescription(
    String topicId,
    String name,
    String cluster,
    boolean internal,
    int partitions,
    long retentionMs,
    long retentionBytes,
    @Nullable String retentionNote,
    long segmentBytes,
    String compression,
    String cleanupPolicy,
    int maxRecordBytes,
    String timestampType,
    long minIdWindowMs,
    @Nullable Long idWindowMs,
    @Nullable Long replicationFactor,
    Map<String, String> configs,
    String createdAt,
    List<String> queues,
    List<PartitionDescription> partitionDetails,
    String json) {

  static TopicDescription of(Fields fields) {
    return new TopicDescription(
        fields.text("topic_id"),
        fields.text("name"),
        fields.text("cluster"),
        fields.flag("internal"),
        fields.integer("partitions"),
        fields.number("retention_ms"),
        fields.number("retention_bytes"),
        fields.optionalText("retention_note"),
        fields.number("segment_bytes"),
        fields.text("compression"),
        fields.text("cleanup_policy"),
        fields.integer("max_record_bytes"),
        fields.text("timestamp_type"),
        fields.number("min_id_window_ms"),
        fields.optionalNumber("id_window_ms"),
        fields.optionalNumber("replication_factor"),
        fields.textMap("configs"),
        fields.text("created_at"),
        fields.texts("queues"),
        fields.objects("partition_details", PartitionDescription::of),
        fields.json());
  }
}
