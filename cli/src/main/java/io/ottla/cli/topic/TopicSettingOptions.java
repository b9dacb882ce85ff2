package io.ottla.cli.topic;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.QuantityConverter;
import io.ottla.client.admin.Settings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that {@code topic create} and {@code topic alter} have in common. */
final class TopicSettingOptions {

  @Option(
      names = "--retention",
      paramLabel = "DURATION",
      converter = QuantityConverter.MillisOrUnlimited.class,
      description =
          "Retention time, such as 7d, or unlimited. Default for a new topic: the cluster's"
              + " setting.")
  @Nullable Long retentionMs;

  @Option(
      names = "--retention-size",
      paramLabel = "SIZE",
      converter = QuantityConverter.BytesOrUnlimited.class,
      description =
          "Retention size per partition, such as 10GiB. Default for a new topic: unlimited.")
  private @Nullable Long retentionBytes;

  @Option(
      names = "--segment-size",
      paramLabel = "SIZE",
      converter = QuantityConverter.Bytes.class,
      description = "Size at which a log segment is rolled. Default for a new topic: 128MiB.")
  private @Nullable Long segmentBytes;

  @Option(
      names = "--compression",
      paramLabel = "CODEC",
      completionCandidates = Completions.Codecs.class,
      description =
          "Compression codec for new events: none, gzip, snappy, lz4 or zstd. Default for a new"
              + " topic: gzip.")
  private @Nullable String compression;

  @Option(
      names = "--cleanup-policy",
      paramLabel = "POLICY",
      completionCandidates = Completions.CleanupPolicies.class,
      description =
          "Cleanup policy: delete, compact (keep the latest value of each key), compact,delete or"
              + " none. Default for a new topic: delete.")
  private @Nullable String cleanupPolicy;

  @Option(
      names = "--max-record-size",
      paramLabel = "SIZE",
      converter = QuantityConverter.Bytes.class,
      description =
          "Maximum size of new events, and of a Kafka client's batches, up to 3MiB. Default for a"
              + " new topic: 1MiB.")
  private @Nullable Long maxRecordBytes;

  @Option(
      names = "--timestamp-type",
      paramLabel = "TYPE",
      completionCandidates = Completions.TimestampTypes.class,
      description =
          "Timestamp type for new events: create_time (set by the producer) or log_append_time (set"
              + " by the server). Default for a new topic: create_time.")
  private @Nullable String timestampType;

  @Option(
      names = "--schema-validation",
      paramLabel = "MODE",
      description = "Validation against the subject TOPIC-value: off, framed or plain.")
  private @Nullable String schemaValidation;

  @Option(
      names = "--min-id-window",
      paramLabel = "DURATION",
      converter = QuantityConverter.Millis.class,
      description = {
        "Time for which a retry with the same event id is recognized, from 1s to 30d."
            + " Default for a new topic: 7d.",
        "Stability: experimental."
      })
  private @Nullable Long minIdWindowMs;

  @Option(
      names = "--replication-factor",
      paramLabel = "N",
      description =
          "Replication factor to report to Kafka clients. It does not reduce the number of stored"
              + " replicas.")
  private @Nullable Integer replicationFactor;

  @Option(
      names = "--config",
      paramLabel = "NAME=VALUE",
      description = "A Kafka topic setting, such as segment.ms=60000. Repeatable.")
  private Map<String, String> configs = new LinkedHashMap<>();

  /** Adds these options to a request, together with the names of the settings to reset. */
  Settings addTo(Settings settings, List<String> deletedConfigs) {
    Map<String, Object> changes = new LinkedHashMap<>(configs);
    for (String name : deletedConfigs) {
      if (configs.containsKey(name)) {
        throw CommandFailure.usage(name + " is given to both --config and --delete-config");
      }
      changes.put(name, Optional.empty());
    }
    return settings
        .with("retention_ms", retentionMs)
        .with("retention_bytes", retentionBytes)
        .with("segment_bytes", segmentBytes)
        .with("compression", compression)
        .with("cleanup_policy", cleanupPolicy)
        .with("max_record_bytes", maxRecordBytes)
        .with("timestamp_type", timestampType)
        .with("schema_validation", schemaValidation)
        .with("min_id_window_ms", minIdWindowMs)
        .with("replication_factor", replicationFactor)
        .with("configs", changes.isEmpty() ? null : changes);
  }
}
