package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.storage.record.Compression;
import java.util.Objects;
import java.util.Optional;

/**
 * The user-configurable settings of a topic, with their limits and defaults. Immutable.
 *
 * <p>The constructor does not check ranges, so that {@link #findViolation} can report invalid
 * values to the user. Commands and {@link Topic} accept only valid configurations.
 *
 * @param retentionHours how long records are retained after being appended; may be fractional, and
 *     -1 means unlimited
 * @param retentionBytes the number of bytes retained per partition, or -1 for unlimited
 * @param segmentBytes the size at which a segment is rolled
 * @param compression the compression codec for record batches
 * @param maxRecordBytes the maximum size of a record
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

  /** The maximum finite retention, which is more than a hundred years. */
  public static final double MAX_RETENTION_HOURS = 1_000_000;

  /**
   * Describes the constraint of {@link #isValidRetention}. Follows the setting's name in an error
   * message.
   */
  public static final String RETENTION_RULE =
      "must be between 1 millisecond and 1000000 hours, or -1 for unlimited";

  public static final long MIN_SEGMENT_BYTES = 1024;

  /**
   * The maximum segment size. The indexes store 32-bit file positions, and a segment may exceed its
   * configured size by one batch.
   */
  public static final long MAX_SEGMENT_BYTES = 1 << 30;

  public static final int MAX_RECORD_BYTES_LIMIT = 3 << 20;

  public static final long DEFAULT_SEGMENT_BYTES = 128 << 20;
  private static final int DEFAULT_MAX_RECORD_BYTES = 1 << 20;

  /** The only codec that all Kafka clients support without a plug-in; see decision 47. */
  public static final Compression DEFAULT_COMPRESSION = Compression.GZIP;

  /**
   * A setting with an invalid value.
   *
   * @param setting the name of the setting
   * @param rule the violated constraint, phrased to follow the name in an error message
   */
  public record Violation(String setting, String rule) {}

  public TopicConfig {
    Objects.requireNonNull(compression, "compression");
    Objects.requireNonNull(cleanupPolicy, "cleanupPolicy");
    Objects.requireNonNull(timestampType, "timestampType");
  }

  /** Creates a configuration with {@link TimestampType#CREATE_TIME}. */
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
   * Returns whether a user may configure this retention: between one millisecond and {@link
   * #MAX_RETENTION_HOURS}, or -1 for unlimited.
   */
  public static boolean isValidRetention(double hours) {
    return hours == -1 || (hours >= 1 / MS_PER_HOUR && hours <= MAX_RETENTION_HOURS);
  }

  /** Validates user input, and returns the first invalid setting, if any. */
  public Optional<Violation> findViolation() {
    if (!isValidRetention(retentionHours)) {
      return Optional.of(new Violation("retention_hours", RETENTION_RULE));
    }
    if (retentionBytes != -1 && retentionBytes < 1) {
      return Optional.of(
          new Violation("retention_bytes", "must be at least 1, or -1 for unlimited"));
    }
    if (segmentBytes < MIN_SEGMENT_BYTES || segmentBytes > MAX_SEGMENT_BYTES) {
      return Optional.of(
          new Violation(
              "segment_bytes",
              "must be between " + MIN_SEGMENT_BYTES + " and " + MAX_SEGMENT_BYTES));
    }
    if (maxRecordBytes < 1 || maxRecordBytes > MAX_RECORD_BYTES_LIMIT) {
      return Optional.of(
          new Violation("max_record_bytes", "must be between 1 and " + MAX_RECORD_BYTES_LIMIT));
    }
    return Optional.empty();
  }

  /**
   * Throws {@code IllegalArgumentException} if a setting is out of range. Unlike {@link
   * #findViolation}, accepts a retention of zero.
   */
  void requireValid() {
    Arguments.checkRetentionHours(retentionHours);
    Arguments.checkRange("retention bytes", retentionBytes, -1, Long.MAX_VALUE);
    Arguments.checkRange("segment bytes", segmentBytes, MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES);
    Arguments.checkRange("max record bytes", maxRecordBytes, 1, MAX_RECORD_BYTES_LIMIT);
  }

  /** Returns the default configuration with the given retention. */
  public static TopicConfig defaults(double retentionHours) {
    return new TopicConfig(
        retentionHours,
        -1,
        DEFAULT_SEGMENT_BYTES,
        DEFAULT_COMPRESSION,
        CleanupPolicy.DELETE,
        DEFAULT_MAX_RECORD_BYTES);
  }

  /**
   * Returns the configuration of {@link Names#CONSUMER_OFFSETS}: compacted, with unlimited
   * retention.
   */
  static TopicConfig ofConsumerOffsets() {
    return new TopicConfig(
        -1,
        -1,
        DEFAULT_SEGMENT_BYTES,
        // Part of the replicated state, although internal topics are never compressed.
        Compression.LZ4,
        CleanupPolicy.COMPACT,
        MAX_RECORD_BYTES_LIMIT);
  }

  /** Returns a copy with the given retention time. */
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

  /** Returns a copy with the given retention size. */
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

  /** Returns a copy with the given segment size. */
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

  /** Returns a copy with the given compression codec. */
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

  /** Returns a copy with the given cleanup policy. */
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

  /** Returns a copy with the given maximum record size. */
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

  /** Returns a copy with the given timestamp type. */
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

  /** Returns whether producer timestamps are overwritten with the log append time. */
  public boolean usesLogAppendTime() {
    return timestampType == TimestampType.LOG_APPEND_TIME;
  }

  /** Returns the retention in milliseconds, or -1 if it is unlimited. */
  public long retentionMs() {
    return retentionHours < 0 ? -1 : Math.round(retentionHours * MS_PER_HOUR);
  }

  /** Returns whether the cleanup policy includes compaction. */
  public boolean compacted() {
    return cleanupPolicy != CleanupPolicy.DELETE;
  }

  /** Returns whether the cleanup policy includes time-based and size-based retention. */
  public boolean retentionEnabled() {
    return cleanupPolicy != CleanupPolicy.COMPACT;
  }
}
