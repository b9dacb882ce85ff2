package io.ottla.kafka.handler.topic;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toSet;

import io.ottla.kafka.handler.topic.TopicSetting.Setter;
import io.ottla.kafka.handler.topic.TopicSetting.Shown;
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
 * The settings of topics by Kafka's names. Some are settings of ours, and some describe what always
 * holds here. Of those, Kafka's clients may ask for any value that promises no more. Stateless.
 */
final class TopicSettings {

  /** Kafka's name for batches that stay as the producer has compressed them. */
  private static final String PRODUCER = "producer";

  /** Kafka's name for {@link Compression#NONE}. */
  private static final String UNCOMPRESSED = "uncompressed";

  /** The time for which a partition keeps the tombstones of removed keys, at least. */
  private static final long TOMBSTONES_MS = TimeUnit.DAYS.toMillis(1);

  private static final String CREATE_TIME = "CreateTime";
  private static final String LOG_APPEND_TIME = "LogAppendTime";

  private static final String NO_EFFECT = " Other values are accepted and have no effect.";

  private static final Map<String, TopicSetting> BY_NAME = new LinkedHashMap<>();

  static {
    Stream.of(
            new TopicSetting(
                "cleanup.policy",
                SettingType.LIST,
                shown -> shown.config().cleanupPolicy().text(),
                TopicSettings::withCleanupPolicy,
                true,
                "delete removes events by age and size; compact keeps the newest one of each key."),
            new TopicSetting(
                "compression.type",
                SettingType.STRING,
                shown -> textOf(shown.config().compression()),
                TopicSettings::withCompression,
                true,
                "The codec of events that come over HTTP. Batches of Kafka's clients stay as they"
                    + " came."),
            new TopicSetting(
                "max.message.bytes",
                SettingType.INT,
                shown -> Integer.toString(shown.config().maxRecordBytes()),
                TopicSettings::withMaxRecordBytes,
                true,
                "The size of the largest event: its key, value and headers."),
            new TopicSetting(
                "retention.bytes",
                SettingType.LONG,
                shown -> Long.toString(shown.config().retentionBytes()),
                TopicSettings::withRetentionBytes,
                true,
                "The number of bytes that stay of each partition; -1 means all."),
            new TopicSetting(
                "retention.ms",
                SettingType.LONG,
                shown -> Long.toString(shown.config().retentionMs()),
                TopicSettings::withRetentionMs,
                true,
                "The time for which events stay after they were appended; -1 means for ever."),
            new TopicSetting(
                "segment.bytes",
                SettingType.INT,
                shown -> Long.toString(shown.config().segmentBytes()),
                TopicSettings::withSegmentBytes,
                true,
                "The size at which a partition begins its next file."),
            new TopicSetting(
                "message.timestamp.type",
                SettingType.STRING,
                shown -> shown.config().usesLogAppendTime() ? LOG_APPEND_TIME : CREATE_TIME,
                TopicSettings::withTimestampType,
                true,
                "CreateTime keeps the time that a producer gives; LogAppendTime replaces it by the"
                    + " leader's."),
            always("unclean.leader.election.enable", SettingType.BOOLEAN, "false"),
            always("remote.storage.enable", SettingType.BOOLEAN, "false"),
            usually("local.retention.ms", SettingType.LONG, "-2"),
            usually("local.retention.bytes", SettingType.LONG, "-2"),
            usually("remote.copy.lag.ms", SettingType.LONG, "0"),
            usually("remote.copy.lag.bytes", SettingType.LONG, "-1"),
            usually("remote.log.copy.disable", SettingType.BOOLEAN, "false"),
            usually("remote.log.delete.on.disable", SettingType.BOOLEAN, "false"),
            new TopicSetting(
                "min.insync.replicas",
                SettingType.INT,
                shown -> Integer.toString(majorityOf(shown.replicas())),
                TopicSettings::checkMinInSync,
                false,
                "Events are answered once a majority of the replicas has them on disk."),
            usually("segment.ms", SettingType.LONG, "604800000"),
            usually("segment.jitter.ms", SettingType.LONG, "0"),
            usually("segment.index.bytes", SettingType.INT, "10485760"),
            usually("index.interval.bytes", SettingType.INT, "4096"),
            usually("flush.messages", SettingType.LONG, "1"),
            usually("flush.ms", SettingType.LONG, "0"),
            usually("file.delete.delay.ms", SettingType.LONG, "60000"),
            usually("preallocate", SettingType.BOOLEAN, "false"),
            new TopicSetting(
                "delete.retention.ms",
                SettingType.LONG,
                constant(Long.toString(TOMBSTONES_MS)),
                TopicSettings::checkTombstones,
                false,
                "Tombstones stay for a day. Shorter times are accepted and have no effect."),
            usually("min.cleanable.dirty.ratio", SettingType.DOUBLE, "0.5"),
            always("min.compaction.lag.ms", SettingType.LONG, "0"),
            always("max.compaction.lag.ms", SettingType.LONG, "9223372036854775807"),
            usually("message.timestamp.before.max.ms", SettingType.LONG, "9223372036854775807"),
            usually("message.timestamp.after.max.ms", SettingType.LONG, "9223372036854775807"),
            usually("max.decompressed.message.bytes", SettingType.INT, "2147483639"),
            usually("leader.replication.throttled.replicas", SettingType.LIST, ""),
            usually("follower.replication.throttled.replicas", SettingType.LIST, ""),
            usually("errors.deadletterqueue.group.enable", SettingType.BOOLEAN, "false"),
            usually("compression.gzip.level", SettingType.INT, "1"),
            usually("compression.lz4.level", SettingType.INT, "9"),
            usually("compression.zstd.level", SettingType.INT, "3"),
            // Kafka 4 has these two no more, but older clients still send them.
            usually("message.downconversion.enable", SettingType.BOOLEAN, "false"),
            usually("message.format.version", SettingType.STRING, "3.0-IV1"))
        .forEach(setting -> BY_NAME.put(setting.name(), setting));
  }

  private TopicSettings() {}

  /** Returns all settings. */
  static List<TopicSetting> all() {
    return List.copyOf(BY_NAME.values());
  }

  /** Returns the setting of this name, or a refusal if topics have no such setting. */
  static ServiceResult<TopicSetting> find(String name) {
    TopicSetting setting = BY_NAME.get(name);
    return setting == null
        ? ServiceResult.rejected(
            ServiceError.invalid(
                "config", ServiceError.abbreviate(name) + " is no setting of topics"))
        : ServiceResult.ok(setting);
  }

  /** Returns the settings with another value for this one, or a refusal if that is impossible. */
  static ServiceResult<TopicConfig> set(TopicConfig before, String name, String value) {
    return find(name).then(setting -> setting.set(before, value));
  }

  /** Returns a setting that has only one value. */
  private static TopicSetting always(String name, SettingType type, String value) {
    Setter check =
        (before, given) ->
            given.equalsIgnoreCase(value)
                ? ServiceResult.ok(before)
                : ServiceResult.rejected(TopicSetting.bad(name, "can only be " + value));
    return new TopicSetting(name, type, constant(value), check, false, "Always " + value + ".");
  }

  /** Returns a setting for which any value is accepted, though none has an effect. */
  private static TopicSetting usually(String name, SettingType type, String value) {
    return new TopicSetting(
        name,
        type,
        constant(value),
        (before, given) -> ServiceResult.ok(before),
        false,
        "Always " + value + "." + NO_EFFECT);
  }

  private static Function<Shown, String> constant(String value) {
    return shown -> value;
  }

  private static int majorityOf(int replicas) {
    return replicas / 2 + 1;
  }

  private static ServiceResult<TopicConfig> checkMinInSync(TopicConfig before, String value) {
    int asked = Integer.parseInt(value);
    return asked >= 1 && asked <= 2
        ? ServiceResult.ok(before)
        : ServiceResult.rejected(
            TopicSetting.bad(
                "min.insync.replicas",
                "can be 1 or 2, as events are answered once a majority of the replicas has them"));
  }

  private static ServiceResult<TopicConfig> checkTombstones(TopicConfig before, String value) {
    return Long.parseLong(value) <= TOMBSTONES_MS
        ? ServiceResult.ok(before)
        : ServiceResult.rejected(
            TopicSetting.bad("delete.retention.ms", "can be at most " + TOMBSTONES_MS));
  }

  private static ServiceResult<TopicConfig> withCleanupPolicy(TopicConfig before, String value) {
    Set<String> asked = Arrays.stream(value.split(",", -1)).map(String::strip).collect(toSet());
    for (CleanupPolicy policy : CleanupPolicy.values()) {
      if (Set.of(policy.text().split(",", -1)).equals(asked)) {
        return ServiceResult.ok(before.withCleanupPolicy(policy));
      }
    }
    return ServiceResult.rejected(
        TopicSetting.bad("cleanup.policy", "must be delete, compact, or compact,delete"));
  }

  private static ServiceResult<TopicConfig> withTimestampType(TopicConfig before, String value) {
    return switch (value) {
      case CREATE_TIME -> ServiceResult.ok(before.withTimestampType(TimestampType.CREATE_TIME));
      case LOG_APPEND_TIME ->
          ServiceResult.ok(before.withTimestampType(TimestampType.LOG_APPEND_TIME));
      default ->
          ServiceResult.rejected(
              TopicSetting.bad("message.timestamp.type", "must be CreateTime or LogAppendTime"));
    };
  }

  private static String textOf(Compression compression) {
    return compression == Compression.NONE ? UNCOMPRESSED : compression.configName();
  }

  private static ServiceResult<TopicConfig> withCompression(TopicConfig before, String value) {
    for (Compression compression : Compression.values()) {
      if (value.equals(compression.configName())
          || value.equals(textOf(compression))
          || (value.equals(PRODUCER) && compression == TopicConfig.DEFAULT_COMPRESSION)) {
        return ServiceResult.ok(before.withCompression(compression));
      }
    }
    String known =
        Arrays.stream(Compression.values()).map(TopicSettings::textOf).collect(joining(", "));
    return ServiceResult.rejected(
        TopicSetting.bad("compression.type", "must be " + known + " or " + PRODUCER));
  }

  private static ServiceResult<TopicConfig> withMaxRecordBytes(TopicConfig before, String value) {
    int bytes = Integer.parseInt(value);
    return bytes >= 1 && bytes <= TopicConfig.MAX_RECORD_BYTES_LIMIT
        ? ServiceResult.ok(before.withMaxRecordBytes(bytes))
        : ServiceResult.rejected(
            TopicSetting.bad(
                "max.message.bytes",
                "must be 1 to %d, as an event has to fit into one entry of the replicated journal"
                    .formatted(TopicConfig.MAX_RECORD_BYTES_LIMIT)));
  }

  /** Sets the size to keep. Kafka takes 0 for as little as possible, and all below for all. */
  private static ServiceResult<TopicConfig> withRetentionBytes(TopicConfig before, String value) {
    long bytes = Long.parseLong(value);
    return ServiceResult.ok(before.withRetentionBytes(bytes < 0 ? -1 : Math.max(1, bytes)));
  }

  /**
   * Sets the time to keep events. Kafka takes 0 for as short as possible. Times of more than a
   * hundred years mean for ever, which is how many of Kafka's users write it.
   */
  private static ServiceResult<TopicConfig> withRetentionMs(TopicConfig before, String value) {
    long ms = Long.parseLong(value);
    if (ms < -1) {
      return ServiceResult.rejected(TopicSetting.bad("retention.ms", "must be at least -1"));
    }
    double hours = Math.max(1, ms) / TopicConfig.MS_PER_HOUR;
    return ServiceResult.ok(
        before.withRetentionHours(
            ms == -1 || hours > TopicConfig.MAX_RETENTION_HOURS ? -1 : hours));
  }

  private static ServiceResult<TopicConfig> withSegmentBytes(TopicConfig before, String value) {
    int bytes = Integer.parseInt(value);
    return bytes >= TopicConfig.MIN_SEGMENT_BYTES && bytes <= TopicConfig.MAX_SEGMENT_BYTES
        ? ServiceResult.ok(before.withSegmentBytes(bytes))
        : ServiceResult.rejected(
            TopicSetting.bad(
                "segment.bytes",
                "must be %d to %d"
                    .formatted(TopicConfig.MIN_SEGMENT_BYTES, TopicConfig.MAX_SEGMENT_BYTES)));
  }
}
