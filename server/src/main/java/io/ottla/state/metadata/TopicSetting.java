package io.ottla.state.metadata;

import static io.ottla.state.metadata.SettingType.BOOLEAN;
import static io.ottla.state.metadata.SettingType.DOUBLE;
import static io.ottla.state.metadata.SettingType.INT;
import static io.ottla.state.metadata.SettingType.LIST;
import static io.ottla.state.metadata.SettingType.LONG;
import static io.ottla.state.metadata.SettingType.STRING;
import static io.ottla.state.metadata.TopicSetting.Effect.APPLIED;
import static io.ottla.state.metadata.TopicSetting.Effect.EXCEEDED;
import static io.ottla.state.metadata.TopicSetting.Effect.NOT_APPLICABLE;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The topic settings of Kafka 4.4, each with its effect in Ottla, type, default and inclusive
 * range. Types and ranges follow Kafka's {@code LogConfig}; {@code docs/topic-settings.md} lists
 * the differences.
 *
 * <p>The names are persisted, so adding a setting requires a new feature level.
 */
public enum TopicSetting {
  // TopicConfig stores the effective values of these in its own components.
  CLEANUP_POLICY("cleanup.policy", APPLIED, LIST, "delete"),
  COMPRESSION_TYPE("compression.type", APPLIED, STRING, "producer"),
  MAX_MESSAGE_BYTES("max.message.bytes", APPLIED, INT, 1_048_588, 0),
  RETENTION_BYTES("retention.bytes", APPLIED, LONG, -1),
  RETENTION_MS("retention.ms", APPLIED, LONG, 604_800_000, -1),
  SEGMENT_BYTES(
      "segment.bytes",
      APPLIED,
      INT,
      TopicConfig.DEFAULT_SEGMENT_BYTES,
      TopicConfig.MIN_SEGMENT_BYTES),
  MESSAGE_TIMESTAMP_TYPE("message.timestamp.type", APPLIED, STRING, "CreateTime"),

  SEGMENT_MS("segment.ms", APPLIED, LONG, 604_800_000, 1),
  MIN_COMPACTION_LAG_MS("min.compaction.lag.ms", APPLIED, LONG, 0, 0),
  MAX_COMPACTION_LAG_MS("max.compaction.lag.ms", APPLIED, LONG, Long.MAX_VALUE, 1),
  DELETE_RETENTION_MS("delete.retention.ms", APPLIED, LONG, 86_400_000, 0),
  MIN_CLEANABLE_DIRTY_RATIO("min.cleanable.dirty.ratio", APPLIED, DOUBLE, 0.5, 0, 1),
  MESSAGE_TIMESTAMP_BEFORE_MAX_MS(
      "message.timestamp.before.max.ms", APPLIED, LONG, Long.MAX_VALUE, 0),
  MESSAGE_TIMESTAMP_AFTER_MAX_MS(
      "message.timestamp.after.max.ms", APPLIED, LONG, Long.MAX_VALUE, 0),
  MAX_DECOMPRESSED_MESSAGE_BYTES(
      "max.decompressed.message.bytes",
      APPLIED,
      INT,
      TopicConfig.MAX_RECORD_BYTES_LIMIT,
      1,
      2_147_483_639),

  MIN_INSYNC_REPLICAS("min.insync.replicas", EXCEEDED, INT, 1, 1),
  UNCLEAN_LEADER_ELECTION_ENABLE("unclean.leader.election.enable", EXCEEDED, BOOLEAN, false),
  FLUSH_MESSAGES("flush.messages", EXCEEDED, LONG, Long.MAX_VALUE, 1),
  FLUSH_MS("flush.ms", EXCEEDED, LONG, Long.MAX_VALUE, 0),

  COMPRESSION_GZIP_LEVEL("compression.gzip.level", NOT_APPLICABLE, INT, -1, -1, 9),
  COMPRESSION_LZ4_LEVEL("compression.lz4.level", NOT_APPLICABLE, INT, 9, 1, 17),
  COMPRESSION_ZSTD_LEVEL("compression.zstd.level", NOT_APPLICABLE, INT, 3, -131_072, 22),
  SEGMENT_JITTER_MS("segment.jitter.ms", NOT_APPLICABLE, LONG, 0, 0),
  SEGMENT_INDEX_BYTES("segment.index.bytes", NOT_APPLICABLE, INT, 10_485_760, 4),
  INDEX_INTERVAL_BYTES("index.interval.bytes", NOT_APPLICABLE, INT, 4096, 0),
  FILE_DELETE_DELAY_MS("file.delete.delay.ms", NOT_APPLICABLE, LONG, 60_000, 0),
  PREALLOCATE("preallocate", NOT_APPLICABLE, BOOLEAN, false),
  LEADER_REPLICATION_THROTTLED_REPLICAS(
      "leader.replication.throttled.replicas", NOT_APPLICABLE, LIST, ""),
  FOLLOWER_REPLICATION_THROTTLED_REPLICAS(
      "follower.replication.throttled.replicas", NOT_APPLICABLE, LIST, ""),
  ERRORS_DEADLETTERQUEUE_GROUP_ENABLE(
      "errors.deadletterqueue.group.enable", NOT_APPLICABLE, BOOLEAN, false),
  REMOTE_STORAGE_ENABLE("remote.storage.enable", NOT_APPLICABLE, BOOLEAN, false),
  LOCAL_RETENTION_MS("local.retention.ms", NOT_APPLICABLE, LONG, -2, -2),
  LOCAL_RETENTION_BYTES("local.retention.bytes", NOT_APPLICABLE, LONG, -2, -2),
  REMOTE_COPY_LAG_MS("remote.copy.lag.ms", NOT_APPLICABLE, LONG, 0, -1),
  REMOTE_COPY_LAG_BYTES("remote.copy.lag.bytes", NOT_APPLICABLE, LONG, -1, -1),
  REMOTE_LOG_COPY_DISABLE("remote.log.copy.disable", NOT_APPLICABLE, BOOLEAN, false),
  REMOTE_LOG_DELETE_ON_DISABLE("remote.log.delete.on.disable", NOT_APPLICABLE, BOOLEAN, false),

  // Removed in Kafka 4, but topics that are copied from older versions may have them.
  MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS(
      "message.timestamp.difference.max.ms", APPLIED, LONG, Long.MAX_VALUE, 0),
  MESSAGE_DOWNCONVERSION_ENABLE("message.downconversion.enable", NOT_APPLICABLE, BOOLEAN, false),
  MESSAGE_FORMAT_VERSION("message.format.version", NOT_APPLICABLE, STRING, "3.0-IV1"),

  // Not a Kafka setting.
  SCHEMA_VALIDATION("schema.validation", APPLIED, STRING, "off");

  /** What a setting does in Ottla. */
  public enum Effect {
    /** The setting takes effect. */
    APPLIED,
    /** Ottla's own guarantee is at least as strong as any accepted value. */
    EXCEEDED,
    /** The setting tunes a Kafka mechanism that Ottla does not have. */
    NOT_APPLICABLE
  }

  /** The maximum length of a list, which is Kafka's limit for any value. */
  private static final int MAX_LIST_LENGTH = Short.MAX_VALUE;

  private static final int MAX_SCALAR_LENGTH = 64;
  private static final Pattern THROTTLED_REPLICA = Pattern.compile("([0-9]+:[0-9]+)?");

  private final String kafkaName;
  private final Effect effect;
  private final SettingType type;
  private final String defaultValue;
  private final long min;
  private final long max;

  TopicSetting(String kafkaName, Effect effect, SettingType type, Object defaultValue) {
    this(kafkaName, effect, type, defaultValue, Long.MIN_VALUE);
  }

  TopicSetting(String kafkaName, Effect effect, SettingType type, Object defaultValue, long min) {
    this(kafkaName, effect, type, defaultValue, min, Long.MAX_VALUE);
  }

  TopicSetting(
      String kafkaName, Effect effect, SettingType type, Object defaultValue, long min, long max) {
    this.kafkaName = kafkaName;
    this.effect = effect;
    this.type = type;
    this.defaultValue = defaultValue.toString();
    this.min = min;
    this.max = max;
  }

  /** Returns the setting with this {@link #kafkaName}, if there is one. */
  public static Optional<TopicSetting> named(String kafkaName) {
    return Stream.of(values()).filter(setting -> setting.kafkaName.equals(kafkaName)).findFirst();
  }

  /** Returns the name used by both protocols and on disk. */
  @JsonValue
  public String kafkaName() {
    return kafkaName;
  }

  public Effect effect() {
    return effect;
  }

  public SettingType type() {
    return type;
  }

  /** Returns the built-in default. A cluster has its own default retention time. */
  public String defaultValue() {
    return defaultValue;
  }

  /** Returns whether only versions before Kafka 4 define this setting. */
  public boolean isObsolete() {
    return switch (this) {
      case MESSAGE_TIMESTAMP_DIFFERENCE_MAX_MS,
          MESSAGE_DOWNCONVERSION_ENABLE,
          MESSAGE_FORMAT_VERSION ->
          true;
      default -> false;
    };
  }

  /** Splits a comma-separated value. A blank value is the empty list. */
  public static List<String> splitList(String value) {
    return value.isBlank()
        ? List.of()
        : Stream.of(value.split(",", -1)).map(String::strip).toList();
  }

  /**
   * Validates a value that has no surrounding whitespace.
   *
   * @return the violated constraint, phrased to follow the setting's name; empty if the value is
   *     valid
   */
  public Optional<String> findViolation(String value) {
    int maxLength = type == LIST ? MAX_LIST_LENGTH : MAX_SCALAR_LENGTH;
    return require(value.length() <= maxLength, "must have at most " + maxLength + " characters")
        .or(() -> require(type.accepts(value), "must be " + type.description()))
        .or(() -> checkRange(value))
        .or(() -> checkChoice(value));
  }

  private Optional<String> checkRange(String value) {
    boolean isInRange =
        switch (type) {
          case INT, LONG -> Long.parseLong(value) >= min && Long.parseLong(value) <= max;
          case DOUBLE -> Double.parseDouble(value) >= min && Double.parseDouble(value) <= max;
          case BOOLEAN, STRING, LIST -> true;
        };
    return require(
        isInRange,
        max == Long.MAX_VALUE
            ? "must be at least " + min
            : "must be between " + min + " and " + max);
  }

  private Optional<String> checkChoice(String value) {
    return switch (this) {
      case CLEANUP_POLICY ->
          require(
              Set.of("compact", "delete").containsAll(splitList(value)),
              "must be delete, compact, both, or empty");
      case COMPRESSION_TYPE ->
          requireOneOf(value, "producer", "uncompressed", "gzip", "lz4", "snappy", "zstd");
      case MESSAGE_TIMESTAMP_TYPE -> requireOneOf(value, "CreateTime", "LogAppendTime");
      case SCHEMA_VALIDATION -> requireOneOf(value, "off", "framed", "plain");
      case COMPRESSION_GZIP_LEVEL -> require(Integer.parseInt(value) != 0, "must not be 0");
      case LEADER_REPLICATION_THROTTLED_REPLICAS, FOLLOWER_REPLICATION_THROTTLED_REPLICAS ->
          require(
              value.equals("*")
                  || splitList(value).stream().allMatch(THROTTLED_REPLICA.asMatchPredicate()),
              "must be * or a list of partition:broker pairs");
      case REMOTE_STORAGE_ENABLE ->
          require(
              !Boolean.parseBoolean(value),
              "must be false, because the server setting bucket enables tiered storage for all"
                  + " topics");
      default -> Optional.empty();
    };
  }

  private static Optional<String> requireOneOf(String value, String... choices) {
    return require(
        List.of(choices).contains(value), "must be one of " + String.join(", ", choices));
  }

  private static Optional<String> require(boolean isValid, String rule) {
    return isValid ? Optional.empty() : Optional.of(rule);
  }
}
