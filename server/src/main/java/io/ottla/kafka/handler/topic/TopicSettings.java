package io.ottla.kafka.handler.topic;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toSet;

import io.ottla.kafka.handler.topic.TopicSetting.Setter;
import io.ottla.kafka.handler.topic.TopicSetting.TopicView;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.TimestampType;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Compression;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The supported Kafka topic configs. Some map to Ottla topic settings, and the rest describe fixed
 * behavior. For the latter, clients may request any value that does not imply a stronger guarantee.
 * Stateless.
 */
final class TopicSettings {

  /** The Kafka compression type that retains the producer's codec. */
  private static final String PRODUCER = "producer";

  /** Kafka's name for {@link Compression#NONE}. */
  private static final String UNCOMPRESSED = "uncompressed";

  /** Minimum time for which a partition retains tombstones. */
  private static final long TOMBSTONE_RETENTION_MS = TimeUnit.DAYS.toMillis(1);

  private static final String CREATE_TIME = "CreateTime";
  private static final String LOG_APPEND_TIME = "LogAppendTime";

  private static final String NO_EFFECT = " Other values are accepted and have no effect.";

  private static final Map<String, TopicSetting> BY_NAME = new LinkedHashMap<>();

  static {
    Stream.of(
            new TopicSetting(
                "cleanup.policy",
                SettingType.LIST,
                topic -> topic.config().cleanupPolicy().text(),
                TopicSettings::withCleanupPolicy,
                true,
                "delete removes events by age and size; compact retains the latest event for"
                    + " each key."),
            new TopicSetting(
                "compression.type",
                SettingType.STRING,
                topic -> kafkaName(topic.config().compression()),
                TopicSettings::withCompression,
                true,
                "The compression codec for events published over HTTP. Batches from Kafka"
                    + " clients are stored as received."),
            new TopicSetting(
                "max.message.bytes",
                SettingType.INT,
                topic -> Integer.toString(topic.config().maxRecordBytes()),
                TopicSettings::withMaxRecordBytes,
                true,
                "The maximum size of an event, including its key, value and headers."),
            new TopicSetting(
                "retention.bytes",
                SettingType.LONG,
                topic -> Long.toString(topic.config().retentionBytes()),
                TopicSettings::withRetentionBytes,
                true,
                "The number of bytes to retain per partition; -1 means no limit."),
            new TopicSetting(
                "retention.ms",
                SettingType.LONG,
                topic -> Long.toString(topic.config().retentionMs()),
                TopicSettings::withRetentionMs,
                true,
                "How long to retain events after they are appended; -1 means no limit."),
            new TopicSetting(
                "segment.bytes",
                SettingType.INT,
                topic -> Long.toString(topic.config().segmentBytes()),
                TopicSettings::withSegmentBytes,
                true,
                "The size at which a partition rolls a new segment file."),
            new TopicSetting(
                "message.timestamp.type",
                SettingType.STRING,
                topic -> topic.config().usesLogAppendTime() ? LOG_APPEND_TIME : CREATE_TIME,
                TopicSettings::withTimestampType,
                true,
                "CreateTime keeps the producer's timestamp; LogAppendTime replaces it with the"
                    + " leader's append time."),
            fixed("unclean.leader.election.enable", SettingType.BOOLEAN, "false"),
            fixed("remote.storage.enable", SettingType.BOOLEAN, "false"),
            ignored("local.retention.ms", SettingType.LONG, "-2"),
            ignored("local.retention.bytes", SettingType.LONG, "-2"),
            ignored("remote.copy.lag.ms", SettingType.LONG, "0"),
            ignored("remote.copy.lag.bytes", SettingType.LONG, "-1"),
            ignored("remote.log.copy.disable", SettingType.BOOLEAN, "false"),
            ignored("remote.log.delete.on.disable", SettingType.BOOLEAN, "false"),
            new TopicSetting(
                "min.insync.replicas",
                SettingType.INT,
                topic -> Integer.toString(majorityOf(topic.replicationFactor())),
                TopicSettings::checkMinInSync,
                false,
                "Events are acknowledged once a majority of the replicas has them on disk."),
            ignored("segment.ms", SettingType.LONG, "604800000"),
            ignored("segment.jitter.ms", SettingType.LONG, "0"),
            ignored("segment.index.bytes", SettingType.INT, "10485760"),
            ignored("index.interval.bytes", SettingType.INT, "4096"),
            ignored("flush.messages", SettingType.LONG, "1"),
            ignored("flush.ms", SettingType.LONG, "0"),
            ignored("file.delete.delay.ms", SettingType.LONG, "60000"),
            ignored("preallocate", SettingType.BOOLEAN, "false"),
            new TopicSetting(
                "delete.retention.ms",
                SettingType.LONG,
                constant(Long.toString(TOMBSTONE_RETENTION_MS)),
                TopicSettings::checkDeleteRetention,
                false,
                "Tombstones are retained for one day. Lower values are accepted and have no"
                    + " effect."),
            ignored("min.cleanable.dirty.ratio", SettingType.DOUBLE, "0.5"),
            fixed("min.compaction.lag.ms", SettingType.LONG, "0"),
            fixed("max.compaction.lag.ms", SettingType.LONG, "9223372036854775807"),
            ignored("message.timestamp.before.max.ms", SettingType.LONG, "9223372036854775807"),
            ignored("message.timestamp.after.max.ms", SettingType.LONG, "9223372036854775807"),
            ignored("max.decompressed.message.bytes", SettingType.INT, "2147483639"),
            ignored("leader.replication.throttled.replicas", SettingType.LIST, ""),
            ignored("follower.replication.throttled.replicas", SettingType.LIST, ""),
            ignored("errors.deadletterqueue.group.enable", SettingType.BOOLEAN, "false"),
            ignored("compression.gzip.level", SettingType.INT, "1"),
            ignored("compression.lz4.level", SettingType.INT, "9"),
            ignored("compression.zstd.level", SettingType.INT, "3"),
            // These two were removed in Kafka 4, but older clients still send them.
            ignored("message.downconversion.enable", SettingType.BOOLEAN, "false"),
            ignored("message.format.version", SettingType.STRING, "3.0-IV1"))
        .forEach(setting -> BY_NAME.put(setting.name(), setting));
  }

  private TopicSettings() {}

  /** Returns all config definitions. */
  static List<TopicSetting> all() {
    return List.copyOf(BY_NAME.values());
  }

  /** Returns the definition with the given name, or an error if there is none. */
  static ServiceResult<TopicSetting> find(String name) {
    TopicSetting setting = BY_NAME.get(name);
    return setting == null
        ? ServiceResult.rejected(
            ServiceError.invalid(
                "config", ServiceError.abbreviate(name) + " is not a known topic config"))
        : ServiceResult.ok(setting);
  }

  /**
   * Returns the topic config with the value applied, or an error if the name or value is invalid.
   */
  static ServiceResult<TopicConfig> set(TopicConfig config, String name, String value) {
    return find(name).then(setting -> setting.set(config, value));
  }

  /** Defines a config that accepts only one value. */
  private static TopicSetting fixed(String name, SettingType type, String value) {
    Setter check =
        (config, requested) ->
            requested.equalsIgnoreCase(value)
                ? ServiceResult.ok(config)
                : ServiceResult.rejected(TopicSetting.invalidValue(name, "can only be " + value));
    return new TopicSetting(name, type, constant(value), check, false, "Always " + value + ".");
  }

  /** Defines a config that accepts any value and ignores it. */
  private static TopicSetting ignored(String name, SettingType type, String value) {
    return new TopicSetting(
        name,
        type,
        constant(value),
        (config, requested) -> ServiceResult.ok(config),
        false,
        "Always " + value + "." + NO_EFFECT);
  }

  private static Function<TopicView, String> constant(String value) {
    return topic -> value;
  }

  private static int majorityOf(int replicas) {
    return replicas / 2 + 1;
  }

  private static ServiceResult<TopicConfig> checkMinInSync(TopicConfig config, String value) {
    int requested = Integer.parseInt(value);
    return requested >= 1 && requested <= 2
        ? ServiceResult.ok(config)
        : ServiceResult.rejected(
            TopicSetting.invalidValue(
                "min.insync.replicas",
                "must be 1 or 2, because events are acknowledged once a majority of the replicas"
                    + " has them"));
  }

  private static ServiceResult<TopicConfig> checkDeleteRetention(TopicConfig config, String value) {
    return Long.parseLong(value) <= TOMBSTONE_RETENTION_MS
        ? ServiceResult.ok(config)
        : ServiceResult.rejected(
            TopicSetting.invalidValue(
                "delete.retention.ms", "must be at most " + TOMBSTONE_RETENTION_MS));
  }

  private static ServiceResult<TopicConfig> withCleanupPolicy(TopicConfig config, String value) {
    Set<String> requested = Arrays.stream(value.split(",", -1)).map(String::strip).collect(toSet());
    for (CleanupPolicy policy : CleanupPolicy.values()) {
      if (Set.of(policy.text().split(",", -1)).equals(requested)) {
        return ServiceResult.ok(config.withCleanupPolicy(policy));
      }
    }
    return ServiceResult.rejected(
        TopicSetting.invalidValue("cleanup.policy", "must be delete, compact, or compact,delete"));
  }

  private static ServiceResult<TopicConfig> withTimestampType(TopicConfig config, String value) {
    return switch (value) {
      case CREATE_TIME -> ServiceResult.ok(config.withTimestampType(TimestampType.CREATE_TIME));
      case LOG_APPEND_TIME ->
          ServiceResult.ok(config.withTimestampType(TimestampType.LOG_APPEND_TIME));
      default ->
          ServiceResult.rejected(
              TopicSetting.invalidValue(
                  "message.timestamp.type", "must be CreateTime or LogAppendTime"));
    };
  }

  private static String kafkaName(Compression compression) {
    return compression == Compression.NONE ? UNCOMPRESSED : compression.configName();
  }

  private static ServiceResult<TopicConfig> withCompression(TopicConfig config, String value) {
    for (Compression compression : Compression.values()) {
      if (value.equals(compression.configName())
          || value.equals(kafkaName(compression))
          || (value.equals(PRODUCER) && compression == TopicConfig.DEFAULT_COMPRESSION)) {
        return ServiceResult.ok(config.withCompression(compression));
      }
    }
    String supported =
        Arrays.stream(Compression.values()).map(TopicSettings::kafkaName).collect(joining(", "));
    return ServiceResult.rejected(
        TopicSetting.invalidValue("compression.type", "must be " + supported + " or " + PRODUCER));
  }

  private static ServiceResult<TopicConfig> withMaxRecordBytes(TopicConfig config, String value) {
    int bytes = Integer.parseInt(value);
    return bytes >= 1 && bytes <= TopicConfig.MAX_RECORD_BYTES_LIMIT
        ? ServiceResult.ok(config.withMaxRecordBytes(bytes))
        : ServiceResult.rejected(
            TopicSetting.invalidValue(
                "max.message.bytes",
                "must be between 1 and %d, because an event must fit in one journal entry"
                    .formatted(TopicConfig.MAX_RECORD_BYTES_LIMIT)));
  }

  /**
   * Sets the retention size. As in Kafka, 0 retains as little as possible, and a negative value
   * means no limit.
   */
  private static ServiceResult<TopicConfig> withRetentionBytes(TopicConfig config, String value) {
    long bytes = Long.parseLong(value);
    return ServiceResult.ok(config.withRetentionBytes(bytes < 0 ? -1 : Math.max(1, bytes)));
  }

  /**
   * Sets the retention time. As in Kafka, 0 retains as little as possible. More than a hundred
   * years means no limit, because many Kafka users express it that way.
   */
  private static ServiceResult<TopicConfig> withRetentionMs(TopicConfig config, String value) {
    long ms = Long.parseLong(value);
    if (ms < -1) {
      return ServiceResult.rejected(
          TopicSetting.invalidValue("retention.ms", "must be at least -1"));
    }
    double hours = Math.max(1, ms) / TopicConfig.MS_PER_HOUR;
    return ServiceResult.ok(
        config.withRetentionHours(
            ms == -1 || hours > TopicConfig.MAX_RETENTION_HOURS ? -1 : hours));
  }

  private static ServiceResult<TopicConfig> withSegmentBytes(TopicConfig config, String value) {
    int bytes = Integer.parseInt(value);
    return bytes >= TopicConfig.MIN_SEGMENT_BYTES && bytes <= TopicConfig.MAX_SEGMENT_BYTES
        ? ServiceResult.ok(config.withSegmentBytes(bytes))
        : ServiceResult.rejected(
            TopicSetting.invalidValue(
                "segment.bytes",
                "must be between %d and %d"
                    .formatted(TopicConfig.MIN_SEGMENT_BYTES, TopicConfig.MAX_SEGMENT_BYTES)));
  }
}
