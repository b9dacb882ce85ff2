package io.ottla.client.admin;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a topic to be created. Immutable. The server chooses every setting that is null.
 *
 * @param name the name: letters, digits, dots, hyphens and underscores; at most 249 characters
 * @param cluster the cluster's name; null if only one can be meant
 * @param partitions the number of partitions, 1 to 1,000
 * @param retentionHours the time in hours that records are kept; -1 for ever
 * @param retentionBytes the number of bytes that are kept of each partition; -1 for all
 * @param segmentBytes the size of a partition's segment files
 * @param compression the compression of records: none, gzip, snappy, lz4 or zstd
 * @param cleanupPolicy the cleanup policy: delete or compact
 * @param maxRecordBytes the largest size of a record
 * @param timestampType the time of records: create_time keeps their own, log_append_time gives them
 *     that of their append
 */
public record NewTopic(
    String name,
    @Nullable String cluster,
    @Nullable Integer partitions,
    @Nullable Double retentionHours,
    @Nullable Long retentionBytes,
    @Nullable Long segmentBytes,
    @Nullable String compression,
    @Nullable String cleanupPolicy,
    @Nullable Integer maxRecordBytes,
    @Nullable String timestampType) {
  /** Checks that there is a name. */
  public NewTopic {
    Objects.requireNonNull(name, "name");
  }

  /**
   * Returns settings with a number of partitions, and otherwise the server's defaults.
   *
   * @param name the topic's name
   * @param cluster the cluster's name; null if only one can be meant
   * @param partitions the number of partitions; null for the cluster's default
   * @return the settings of the topic
   */
  public static NewTopic of(String name, @Nullable String cluster, @Nullable Integer partitions) {
    return new NewTopic(name, cluster, partitions, null, null, null, null, null, null, null);
  }

  /** Returns the settings as the server reads them. */
  Map<String, @Nullable Object> document() {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("name", name);
    document.put("cluster", cluster);
    document.put("partitions", partitions);
    document.put("retention_policies", retentionHours);
    document.put("retention_bytes", retentionBytes);
    document.put("segment_bytes", segmentBytes);
    document.put("compression", compression);
    document.put("cleanup_policy", cleanupPolicy);
    document.put("max_record_bytes", maxRecordBytes);
    document.put("timestamp_type", timestampType);
    document.values().removeIf(Objects::isNull);
    return document;
  }
}
