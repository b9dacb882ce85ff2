package io.ottla.state.metadata;

import static io.ottla.platform.stability.Stability.EXPERIMENTAL;
import static io.ottla.platform.stability.Stability.STABLE;
import static io.ottla.state.metadata.SettingFormat.any;
import static io.ottla.state.metadata.SettingFormat.anyLong;
import static io.ottla.state.metadata.SettingFormat.bool;
import static io.ottla.state.metadata.SettingFormat.fraction;
import static io.ottla.state.metadata.SettingFormat.intBetween;
import static io.ottla.state.metadata.SettingFormat.intFrom;
import static io.ottla.state.metadata.SettingFormat.longFrom;
import static io.ottla.state.metadata.SettingFormat.oneOf;
import static io.ottla.state.metadata.SettingType.LIST;
import static io.ottla.state.metadata.SettingType.STRING;
import static io.ottla.state.metadata.TopicSetting.Effect.APPLIED;
import static io.ottla.state.metadata.TopicSetting.Effect.EXCEEDED;
import static io.ottla.state.metadata.TopicSetting.Effect.NOT_APPLICABLE;

import com.fasterxml.jackson.annotation.JsonValue;
import io.ottla.platform.stability.Stability;
import io.ottla.storage.record.Compression;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The definition of each topic setting: its name, effect, default and format. A format accepts the
 * texts that {@code LogConfig} of Kafka 4.4 accepts, and converts them to the closest value that
 * Ottla supports. {@code docs/events/topic-settings.md} lists the differences. Immutable.
 *
 * <p>The names are persisted, so a new setting is a change of format.
 */
public enum TopicSetting {
  CLEANUP_POLICY(
      "cleanup.policy",
      STABLE,
      APPLIED,
      "delete",
      any(LIST)
          .map(TopicSetting::splitList)
          .where(
              Set.of("compact", "delete")::containsAll, "must be delete, compact, both, or empty")
          .map(CleanupPolicy::of)),
  COMPRESSION_TYPE(
      "compression.type",
      STABLE,
      APPLIED,
      "producer",
      oneOf(
          Map.of(
              // The only codec that all Kafka clients support without a plug-in.
              "producer", Compression.GZIP,
              "uncompressed", Compression.NONE,
              "gzip", Compression.GZIP,
              "lz4", Compression.LZ4,
              "snappy", Compression.SNAPPY,
              "zstd", Compression.ZSTD))),
  MAX_MESSAGE_BYTES("max.message.bytes", STABLE, APPLIED, 1_048_588, intFrom(0)),
  RETENTION_BYTES(
      "retention.bytes",
      STABLE,
      APPLIED,
      -1,
      anyLong().map(bytes -> bytes < 0 ? -1 : Math.max(1, bytes))),
  RETENTION_MS(
      "retention.ms",
      STABLE,
      APPLIED,
      604_800_000,
      longFrom(-1).map(ms -> ms < 0 || ms > TopicConfig.MAX_RETENTION_MS ? -1 : Math.max(1, ms))),
  SEGMENT_BYTES(
      "segment.bytes",
      STABLE,
      APPLIED,
      TopicConfig.DEFAULT_SEGMENT_BYTES,
      intFrom(TopicConfig.MIN_SEGMENT_BYTES)
          .map(bytes -> Math.min(bytes, TopicConfig.MAX_SEGMENT_BYTES))),
  MESSAGE_TIMESTAMP_TYPE(
      "message.timestamp.type",
      STABLE,
      APPLIED,
      "CreateTime",
      oneOf(
          Map.of(
              "CreateTime", TimestampType.CREATE_TIME,
              "LogAppendTime", TimestampType.LOG_APPEND_TIME))),
  SEGMENT_MS("segment.ms", STABLE, APPLIED, 604_800_000, longFrom(1)),
  MIN_COMPACTION_LAG_MS("min.compaction.lag.ms", STABLE, APPLIED, 0, longFrom(0)),
  MAX_COMPACTION_LAG_MS("max.compaction.lag.ms", STABLE, APPLIED, Long.MAX_VALUE, longFrom(1)),
  DELETE_RETENTION_MS("delete.retention.ms", STABLE, APPLIED, 86_400_000, longFrom(0)),
  MIN_CLEANABLE_DIRTY_RATIO("min.cleanable.dirty.ratio", STABLE, APPLIED, 0.5, fraction()),
  MESSAGE_TIMESTAMP_BEFORE_MAX_MS(
      "message.timestamp.before.max.ms", STABLE, APPLIED, Long.MAX_VALUE, longFrom(0)),
  MESSAGE_TIMESTAMP_AFTER_MAX_MS(
      "message.timestamp.after.max.ms", STABLE, APPLIED, Long.MAX_VALUE, longFrom(0)),
  MAX_DECOMPRESSED_MESSAGE_BYTES(
      "max.decompressed.message.bytes",
      STABLE,
      APPLIED,
      TopicConfig.MAX_RECORD_BYTES_LIMIT,
      intBetween(1, 2_147_483_639)
          .map(bytes -> Math.min(bytes, TopicConfig.MAX_RECORD_BYTES_LIMIT))),

  MIN_INSYNC_REPLICAS("min.insync.replicas", STABLE, EXCEEDED, 1, intFrom(1)),
  UNCLEAN_LEADER_ELECTION_ENABLE("unclean.leader.election.enable", STABLE, EXCEEDED, false, bool()),
  FLUSH_MESSAGES("flush.messages", STABLE, EXCEEDED, Long.MAX_VALUE, longFrom(1)),
  FLUSH_MS("flush.ms", STABLE, EXCEEDED, Long.MAX_VALUE, longFrom(0)),

  COMPRESSION_GZIP_LEVEL(
      "compression.gzip.level",
      STABLE,
      NOT_APPLICABLE,
      -1,
      intBetween(-1, 9).where(level -> level != 0, "must be an integer from 1 to 9, or -1")),
  COMPRESSION_LZ4_LEVEL("compression.lz4.level", STABLE, NOT_APPLICABLE, 9, intBetween(1, 17)),
  COMPRESSION_ZSTD_LEVEL(
      "compression.zstd.level", STABLE, NOT_APPLICABLE, 3, intBetween(-131_072, 22)),
  SEGMENT_JITTER_MS("segment.jitter.ms", STABLE, NOT_APPLICABLE, 0, longFrom(0)),
  SEGMENT_INDEX_BYTES("segment.index.bytes", STABLE, NOT_APPLICABLE, 10_485_760, intFrom(4)),
  INDEX_INTERVAL_BYTES("index.interval.bytes", STABLE, NOT_APPLICABLE, 4096, intFrom(0)),
  FILE_DELETE_DELAY_MS("file.delete.delay.ms", STABLE, NOT_APPLICABLE, 60_000, longFrom(0)),
  PREALLOCATE("preallocate", STABLE, NOT_APPLICABLE, false, bool()),
  LEADER_REPLICATION_THROTTLED_REPLICAS(
      "leader.replication.throttled.replicas", STABLE, NOT_APPLICABLE, "", throttledReplicas()),
  FOLLOWER_REPLICATION_THROTTLED_REPLICAS(
      "follower.replication.throttled.replicas", STABLE, NOT_APPLICABLE, "", throttledReplicas()),
  ERRORS_DEADLETTERQUEUE_GROUP_ENABLE(
      "errors.deadletterqueue.group.enable", EXPERIMENTAL, NOT_APPLICABLE, false, bool()),
  REMOTE_STORAGE_ENABLE("remote.storage.enable", EXPERIMENTAL, APPLIED, false, bool()),
  LOCAL_RETENTION_MS("local.retention.ms", EXPERIMENTAL, APPLIED, -2, longFrom(-2)),
  LOCAL_RETENTION_BYTES("local.retention.bytes", EXPERIMENTAL, NOT_APPLICABLE, -2, longFrom(-2)),
  REMOTE_COPY_LAG_MS("remote.copy.lag.ms", EXPERIMENTAL, NOT_APPLICABLE, 0, longFrom(-1)),
  REMOTE_COPY_LAG_BYTES("remote.copy.lag.bytes", EXPERIMENTAL, NOT_APPLICABLE, -1, longFrom(-1)),
  REMOTE_LOG_COPY_DISABLE("remote.log.copy.disable", EXPERIMENTAL, APPLIED, false, bool()),
  REMOTE_LOG_DELETE_ON_DISABLE(
      "remote.log.delete.on.disable", EXPERIMENTAL, NOT_APPLICABLE, false, bool()),

  MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS(
      "message.timestamp.difference.max.ms",
      STABLE,
      APPLIED,
      Long.MAX_VALUE,
      longFrom(0),
      Origin.KAFKA_3),
  MESSAGE_DOWNCONVERSION_ENABLE(
      "message.downconversion.enable", STABLE, NOT_APPLICABLE, false, bool(), Origin.KAFKA_3),
  MESSAGE_FORMAT_VERSION(
      "message.format.version", STABLE, NOT_APPLICABLE, "3.0-IV1", any(STRING), Origin.KAFKA_3),

  SCHEMA_VALIDATION(
      "schema.validation",
      STABLE,
      APPLIED,
      "off",
      oneOf(
          Map.of(
              "off", SchemaValidation.OFF,
              "framed", SchemaValidation.FRAMED,
              "plain", SchemaValidation.PLAIN)),
      Origin.OTTLA),
  MIN_ID_WINDOW_MS(
      "min.id.window.ms",
      EXPERIMENTAL,
      APPLIED,
      TopicConfig.DEFAULT_MIN_ID_WINDOW_MS,
      intBetween(TopicConfig.MIN_ID_WINDOW_LOWER_BOUND_MS, TopicConfig.MAX_ID_WINDOW_MS),
      Origin.OTTLA);

  /** What a setting does in Ottla. */
  public enum Effect {
    /** The setting takes effect. */
    APPLIED,
    /** Ottla's own guarantee is at least as strong as any accepted value. */
    EXCEEDED,
    /** The setting tunes a Kafka mechanism that Ottla does not have. */
    NOT_APPLICABLE
  }

  /** The product that defines a setting. */
  public enum Origin {
    KAFKA_4,
    /** Kafka 4 has removed the setting, but topics that are copied from Kafka 3 may have it. */
    KAFKA_3,
    /** No version of Kafka has the setting. */
    OTTLA
  }

  /** The maximum length of a list, which is Kafka's limit for any value. */
  private static final int MAX_LIST_LENGTH = Short.MAX_VALUE;

  private static final int MAX_SCALAR_LENGTH = 64;

  private final String kafkaName;
  private final Stability stability;
  private final Effect effect;
  private final Origin origin;
  private final String defaultText;

  @SuppressWarnings("ImmutableEnumChecker") // Parsers have no state.
  private final SettingFormat<?> format;

  @SuppressWarnings("ImmutableEnumChecker") // a number, boolean, string or enum constant
  private final Object defaultValue;

  TopicSetting(
      String kafkaName,
      Stability stability,
      Effect effect,
      Object defaultText,
      SettingFormat<?> format) {
    this(kafkaName, stability, effect, defaultText, format, Origin.KAFKA_4);
  }

  TopicSetting(
      String kafkaName,
      Stability stability,
      Effect effect,
      Object defaultText,
      SettingFormat<?> format,
      Origin origin) {
    this.kafkaName = kafkaName;
    this.stability = stability;
    this.effect = effect;
    this.origin = origin;
    this.format = format;
    this.defaultText = defaultText.toString();
    this.defaultValue = format.parser().apply(this.defaultText).orElseThrow();
  }

  private static SettingFormat<String> throttledReplicas() {
    Predicate<String> isReplica = Pattern.compile("([0-9]+:[0-9]+)?").asMatchPredicate();
    return any(LIST)
        .where(
            text -> text.equals("*") || splitList(text).stream().allMatch(isReplica),
            "must be * or a list of partition:broker pairs");
  }

  /** Returns the setting with this {@link #kafkaName}, if there is one. */
  public static Optional<TopicSetting> named(String kafkaName) {
    return Stream.of(values()).filter(setting -> setting.kafkaName.equals(kafkaName)).findFirst();
  }

  /** Splits a comma-separated text. A blank text is the empty list. */
  public static List<String> splitList(String text) {
    return text.isBlank() ? List.of() : Stream.of(text.split(",", -1)).map(String::strip).toList();
  }

  /** Returns the name used by both protocols and on disk. */
  @JsonValue
  public String kafkaName() {
    return kafkaName;
  }

  public Stability stability() {
    return stability;
  }

  public Effect effect() {
    return effect;
  }

  public Origin origin() {
    return origin;
  }

  public SettingType type() {
    return format.type();
  }

  /** Returns the built-in default. A cluster has its own default retention time. */
  public String defaultText() {
    return defaultText;
  }

  /** Returns the value of {@link #defaultText}. */
  Object defaultValue() {
    return defaultValue;
  }

  /**
   * Validates a text that has no surrounding whitespace.
   *
   * @return the violated constraint, phrased to follow the setting's name; empty if the text is
   *     valid
   */
  public Optional<String> findViolation(String text) {
    int maxLength = type() == LIST ? MAX_LIST_LENGTH : MAX_SCALAR_LENGTH;
    if (text.length() > maxLength) {
      return Optional.of("must have at most " + maxLength + " characters");
    }
    return format.parser().apply(text).isPresent() ? Optional.empty() : Optional.of(format.rule());
  }

  /**
   * Returns the effective value of a text. Integers of both types are returned as {@link Long}.
   *
   * @throws IllegalArgumentException if {@link #findViolation} rejects the text
   */
  Object parse(String text) {
    Optional<String> violation = findViolation(text);
    if (violation.isPresent()) {
      throw new IllegalArgumentException(kafkaName + " " + violation.get());
    }
    return format.parser().apply(text).orElseThrow();
  }
}
