package io.ottla.client.admin;

import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The changes to be made to a topic. Immutable. A setting that is null stays as it is.
 *
 * @param partitions the new number of partitions, larger than before
 * @param retentionHours the time in hours that records are kept; -1 for ever
 * @param retentionBytes the number of bytes that are kept of each partition; -1 for all
 * @param segmentBytes the size that a segment file reaches before the next one begins
 * @param compression the compression of records from now on
 * @param cleanupPolicy the cleanup policy: delete, compact or compact,delete
 * @param maxRecordBytes the size of the largest record from now on
 * @param timestampType the time of records: create_time keeps their own, log_append_time gives them
 *     that of their append
 */
public record TopicChanges(
    @Nullable Integer partitions,
    @Nullable Double retentionHours,
    @Nullable Long retentionBytes,
    @Nullable Long segmentBytes,
    @Nullable String compression,
    @Nullable String cleanupPolicy,
    @Nullable Integer maxRecordBytes,
    @Nullable String timestampType) {

  /**
   * Creates changes that leave all other settings as they are.
   *
   * @param partitions the new number of partitions, larger than before
   * @param retentionHours the time in hours that records are kept; -1 for ever
   * @param retentionBytes the number of bytes that are kept of each partition; -1 for all
   * @param compression the compression of records from now on
   */
  public TopicChanges(
      @Nullable Integer partitions,
      @Nullable Double retentionHours,
      @Nullable Long retentionBytes,
      @Nullable String compression) {
    this(partitions, retentionHours, retentionBytes, null, compression, null, null, null);
  }

  /** Returns the changes as the server reads them. */
  Map<String, @Nullable Object> document() {
    Map<String, @Nullable Object> document = new LinkedHashMap<>();
    document.put("partitions", partitions);
    document.put("retention_policies", retentionHours);
    document.put("retention_bytes", retentionBytes);
    document.put("segment_bytes", segmentBytes);
    document.put("compression", compression);
    document.put("cleanup_policy", cleanupPolicy);
    document.put("max_record_bytes", maxRecordBytes);
    document.put("timestamp_type", timestampType);
    return document;
  }
}
