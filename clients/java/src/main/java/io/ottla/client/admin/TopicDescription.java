package io.ottla.client.admin;

import io.ottla.client.wire.Fields;
import java.util.List;
import java.util.Objects;

/**
 * A topic as the server describes it. Immutable.
 *
 * @param topicId the topic's id, unique for ever: a topic created again under the same name has
 *     another id
 * @param name the topic's name, unique in its cluster
 * @param cluster the cluster's name
 * @param internal whether the topic is the server's own, which nobody else writes
 * @param retentionHours the time in hours that records are kept; -1 for ever
 * @param retentionBytes the number of bytes that are kept of each partition; -1 for all
 * @param segmentBytes the size of a partition's segment files
 * @param compression the compression of records
 * @param cleanupPolicy {@code delete} or {@code compact}
 * @param maxRecordBytes the largest size of a record
 * @param timestampType {@code create_time} or {@code log_append_time}
 * @param createdAt the time of creation in ISO format
 * @param partitions the partitions by number
 * @param json the server's own document
 */
public record TopicDescription(
    String topicId,
    String name,
    String cluster,
    boolean internal,
    double retentionHours,
    long retentionBytes,
    long segmentBytes,
    String compression,
    String cleanupPolicy,
    int maxRecordBytes,
    String timestampType,
    String createdAt,
    List<PartitionDescription> partitions,
    String json) {

  static TopicDescription of(Fields fields) {
    return new TopicDescription(
        fields.text("topic_id"),
        fields.text("name"),
        fields.text("cluster"),
        fields.flag("internal"),
        fields.decimal("retention_policies"),
        fields.number("retention_bytes"),
        fields.number("segment_bytes"),
        fields.text("compression"),
        fields.text("cleanup_policy"),
        fields.integer("max_record_bytes"),
        Objects.requireNonNullElse(fields.optionalText("timestamp_type"), "create_time"),
        fields.text("created_at"),
        fields.objects("partitions", PartitionDescription::of),
        fields.json());
  }
}
