package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.storage.record.Compression;
import java.util.Objects;
import java.util.Optional;

/**
 * The settings that a topic's owner may choose, with their limits and defaults. Immutable. An
 * instance may hold any numbers, so that {@link #violation} can tell a caller what is wrong with
 * them. Commands and {@link Topic} accept only valid ones.
 *
 * @param retentionHours the hours for which records stay after they were appended; fractions
 *     allowed, -1 = for ever
 * @param retentionBytes the number of bytes of each partition that stay; -1 = all
 * @param segmentBytes the size that a segment file reaches before the next one begins
 * @param compression the codec of the record batches
 * @param maxRecordBytes the size of the largest record
 */
public record TopicConfig(
    @JsonProperty("retention_hours") double retentionHours,
    @JsonProperty("retention_bytes") long retentionBytes,
    @JsonProperty("segment_bytes") long segmentBytes,
    @JsonProperty("compression") Compression compression,
    @JsonProperty("cleanup_policy") CleanupPolicy cleanupPolicy,
    @JsonProperty("max_record_bytes") int maxRecordBytes,
    @JsonProperty("timestamp_type") TimestampType timestampType) {
  public static final double MS_PER_HOUR = 3_600_000;

  /** The longest retention that is not for ever: more than a hundred years. */
  public static final double MAX_RETENTION_HOURS = 1_000_000;

  /** The rule of {@link #isRetention}, which follows the name of a setting. */
  public static final String RETENTION_RULE =
      "must be at least a millisecond and at most 1000000 hours, or -1 for ever";

  public static final long MIN_SEGMENT_BYTES = 1024;

  /**
   * The largest segment size. File positions have 32 bits in the indexes, and a segment may exceed
   * its size by one batch.
   */
  public static final long MAX_SEGMENT_BYTES = 1 << 30;

  public static final int MAX_MAX_RECORD_BYTES = 3 << 20;

  public static final long DEFAULT_SEGMENT_BYTES = 128 << 20;
  private static final int DEFAULT_MAX_RECORD_BYTES = 1 << 20;

  /** The only codec that all Kafka clients read without a plug-in; see decision 47. */
  public static final Compression DEFAULT_COMPRESSION = Compression.GZIP;

  /**
   * A setting that an owner may not choose.
   *
   * @param setting the name of the setting
   * @param rule the rule that the value breaks, which follows the name
   */
  public record Violation(String setting, String rule) {}

  public TopicConfig {
    Objects.requireNonNull(compression, "compression");
    Objects.requireNonNull(cleanupPolicy, "cleanupPolicy");
    Objects.requireNonNull(timestampType, "timestampType");
  }

  /** Creates settings by which records keep their producers' times. */
  public TopicConfig(
      double retentionHours,
      long retentionBytes,
      long segmentBytes,
      Compression compression,
      CleanupPolicy cleanupPolicy,
      int maxRecordBytes) {
    this(
        retentionHours,
        retentionBytes,
        segmentBytes,
        compression,
        cleanupPolicy,
        maxRecordBytes,
        TimestampType.CREATE_TIME);
  }

  /**
   * Returns whether an owner may choose this retention: at least a millisecond and at most {@link
   * #MAX_RETENTION_HOURS}, or -1 for ever.
   */
  public static boolean isRetention(double hours) {
    return hours == -1 || (hours >= 1 / MS_PER_HOUR && hours <= MAX_RETENTION_HOURS);
  }

  /** Returns the first setting that an owner may not choose. */
  public Optional<Violation> violation() {
    if (!isRetention(retentionHours)) {
      return Optional.of(new Violation("retention_hours", RETENTION_RULE));
    }
    if (retentionBytes != -1 && retentionBytes < 1) {
      return Optional.of(
          new Violation("retention_bytes", "must be at least 1, or -1 for no bound"));
    }
    if (segmentBytes < MIN_SEGMENT_BYTES || segmentBytes > MAX_SEGMENT_BYTES) {
      return Optional.of(
          new Violation(
              "segment_bytes", "must be " + MIN_SEGMENT_BYTES + " to " + MAX_SEGMENT_BYTES));
    }
    if (maxRecordBytes < 1 || maxRecordBytes > MAX_MAX_RECORD_BYTES) {
      return Optional.of(new Violation("max_record_bytes", "must be 1 to " + MAX_MAX_RECORD_BYTES));
    }
    return Optional.empty();
  }

  /** Throws {@code IllegalArgumentException} if no topic can have these settings. */
  void check() {
    Arguments.checkRetentionHours(retentionHours);
    Arguments.check("retention bytes", retentionBytes, -1, Long.MAX_VALUE);
    Arguments.check("segment bytes", segmentBytes, MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES);
    Arguments.check("largest record", maxRecordBytes, 1, MAX_MAX_RECORD_BYTES);
  }

  /** Returns the default configuration with this retention. */
  public static TopicConfig withRetention(double retentionHours) {
    return new TopicConfig(
        retentionHours,
        -1,
        DEFAULT_SEGMENT_BYTES,
        DEFAULT_COMPRESSION,
        CleanupPolicy.DELETE,
        DEFAULT_MAX_RECORD_BYTES);
  }

  /**
   * Returns the configuration of {@link Names#CONSUMER_OFFSETS}: the newest record of each key
   * stays for ever.
   */
  static TopicConfig ofConsumerOffsets() {
    return new TopicConfig(
        -1,
        -1,
        DEFAULT_SEGMENT_BYTES,
        Compression.LZ4, // part of the replicated state; internal topics are never compressed
        CleanupPolicy.COMPACT,
        MAX_MAX_RECORD_BYTES);
  }

  /** Returns these settings with this retention in hours. */
  public TopicConfig withRetentionHours(double retentionHours) {
    return new TopicConfig(
        retentionHours,
        retentionBytes,
        segmentBytes,
        compression,
        cleanupPolicy,
        maxRecordBytes,
        timestampType);
  }

  /** Returns these settings with this number of bytes to keep. */
  public TopicConfig withRetentionBytes(long retentionBytes) {
    return new TopicConfig(
        retentionHours,
        retentionBytes,
        segmentBytes,
        compression,
        cleanupPolicy,
        maxRecordBytes,
        timestampType);
  }

  /** Returns these settings with this size of segments. */
  public TopicConfig withSegmentBytes(long segmentBytes) {
    return new TopicConfig(
        retentionHours,
        retentionBytes,
        segmentBytes,
        compression,
        cleanupPolicy,
        maxRecordBytes,
        timestampType);
  }

  /** Returns these settings with this codec. */
  public TopicConfig withCompression(Compression compression) {
    return new TopicConfig(
        retentionHours,
        retentionBytes,
        segmentBytes,
        compression,
        cleanupPolicy,
        maxRecordBytes,
        timestampType);
  }

  /** Returns these settings with this policy. */
  public TopicConfig withCleanupPolicy(CleanupPolicy cleanupPolicy) {
    return new TopicConfig(
        retentionHours,
        retentionBytes,
        segmentBytes,
        compression,
        cleanupPolicy,
        maxRecordBytes,
        timestampType);
  }

  /** Returns these settings with this size of the largest record. */
  public TopicConfig withMaxRecordBytes(int maxRecordBytes) {
    return new TopicConfig(
        retentionHours,
        retentionBytes,
        segmentBytes,
        compression,
        cleanupPolicy,
        maxRecordBytes,
        timestampType);
  }

  /** Returns these settings with this source of times. */
  public TopicConfig withTimestampType(TimestampType timestampType) {
    return new TopicConfig(
        retentionHours,
        retentionBytes,
        segmentBytes,
        compression,
        cleanupPolicy,
        maxRecordBytes,
        timestampType);
  }

  /** Returns whether records get the time of their append, whatever time they came with. */
  public boolean stamped() {
    return timestampType == TimestampType.LOG_APPEND_TIME;
  }

  /** The retention in milliseconds; -1 = for ever. */
  public long retentionMs() {
    return retentionHours < 0 ? -1 : Math.round(retentionHours * MS_PER_HOUR);
  }

  /** Returns whether compaction keeps only the newest record of each key. */
  public boolean compacted() {
    return cleanupPolicy != CleanupPolicy.DELETE;
  }

  /** Returns whether records are removed by their age and by the partition's size. */
  public boolean retained() {
    return cleanupPolicy != CleanupPolicy.COMPACT;
  }
}
