package io.ottla.http.handler;

import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.http.codec.Fields;
import io.ottla.service.admin.TopicRequest.ConfigChange;
import io.ottla.service.admin.TopicSettings;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.SchemaValidation;
import io.ottla.state.metadata.TimestampType;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Compression;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/**
 * Parses and validates the settings in cluster and topic requests. Each method returns empty if its
 * field is absent.
 */
final class TopicFields {
  /** The field names for a topic's retention time. */
  static final Set<String> RETENTION = Set.of("retention_hours", "retention_ms");

  /** The field names for a cluster's default retention time. */
  static final Set<String> CLUSTER_RETENTION =
      Set.of("retention_policies", "retention_hours", "retention_ms");

  private static final String DELETE_AND_COMPACT = "delete,compact";

  private TopicFields() {}

  /** Returns the number of partitions. */
  public static OptionalInt partitions(Fields fields) {
    return fields.integer("partitions", 1, Topic.MAX_PARTITIONS);
  }

  /**
   * Returns the retention time in hours: at least one millisecond, or -1 for unlimited. At most one
   * of the fields in {@code names} may be set.
   */
  public static OptionalDouble retentionHours(Fields fields, Set<String> names) {
    String field = null;
    for (String name : new TreeSet<>(names)) {
      if (fields.has(name)) {
        if (field != null) {
          throw fields.invalid(
              name,
              "cannot be combined with \"" + field + "\", which also sets the retention time");
        }
        field = name;
      }
    }
    if (field == null) {
      return OptionalDouble.empty();
    }
    double value =
        field.equals("retention_ms")
            ? fields.longInteger(field, -1, TopicConfig.MAX_RETENTION_MS).orElseThrow()
            : fields.number(field).orElseThrow();
    double hours =
        field.equals("retention_ms") && value != -1 ? value / TopicConfig.MS_PER_HOUR : value;
    if (!TopicConfig.isValidRetention(hours)) {
      throw fields.invalid(field, TopicConfig.RETENTION_RULE);
    }
    return OptionalDouble.of(hours);
  }

  /**
   * Returns the change that a request makes to a topic's configuration. A setting may be given both
   * as a field and in {@code configs}, as in a topic's description, but the values must then agree,
   * unless the entry of {@code configs} only repeats what is stored.
   */
  static ConfigChange configChange(Fields fields) {
    UnaryOperator<TopicConfig> typedFields = typedFields(fields);
    Map<String, Optional<String>> configs = fields.scalars(TopicSettings.FIELD);
    return current -> {
      TopicConfig config = typedFields.apply(applyConfigs(configs, current));
      requireOverrides(configs, current, config);
      return config;
    };
  }

  private static UnaryOperator<TopicConfig> typedFields(Fields fields) {
    OptionalDouble retentionHours = retentionHours(fields, RETENTION);
    OptionalLong retentionBytes = retentionBytes(fields);
    OptionalLong segmentBytes = segmentBytes(fields);
    Optional<Compression> compression = compression(fields);
    Optional<CleanupPolicy> cleanupPolicy = cleanupPolicy(fields);
    OptionalInt maxRecordBytes = maxRecordBytes(fields);
    Optional<TimestampType> timestampType = timestampType(fields);
    Optional<SchemaValidation> validation =
        fields.oneOf("schema_validation", SchemaValidation.values(), SchemaValidation::text);
    OptionalLong minIdWindowMs =
        fields.longInteger(
            "min_id_window_ms",
            TopicConfig.MIN_ID_WINDOW_LOWER_BOUND_MS,
            TopicConfig.MAX_ID_WINDOW_MS);
    OptionalInt replicas = fields.integer("replication_factor", 1, ClusterLayout.MAX_REPLICAS);
    return config ->
        config
            .withRetentionHours(retentionHours.orElse(config.retentionHours()))
            .withRetentionBytes(retentionBytes.orElse(config.retentionBytes()))
            .withSegmentBytes(segmentBytes.orElse(config.segmentBytes()))
            .withCompression(compression.orElse(config.compression()))
            .withCleanupPolicy(cleanupPolicy.orElse(config.cleanupPolicy()))
            .withMaxRecordBytes(maxRecordBytes.orElse(config.maxRecordBytes()))
            .withTimestampType(timestampType.orElse(config.timestampType()))
            .withSchemaValidation(validation.orElse(config.schemaValidation()))
            .withMinIdWindowMs(minIdWindowMs)
            .withDeclaredReplicas(replicas.orElse(config.declaredReplicas()));
  }

  private static TopicConfig applyConfigs(
      Map<String, Optional<String>> configs, TopicConfig current) {
    TopicConfig config = current;
    for (Map.Entry<String, Optional<String>> entry : configs.entrySet()) {
      String name = entry.getKey();
      Optional<String> value = entry.getValue();
      config =
          value.isPresent()
              ? TopicSettings.set(config, name, value.get())
              : config.without(TopicSettings.find(name));
    }
    return config;
  }

  /** Fails if a typed field has replaced an override that the same request has changed. */
  private static void requireOverrides(
      Map<String, Optional<String>> configs, TopicConfig before, TopicConfig config) {
    Map<String, String> previous = before.overridesByName();
    Map<String, String> stored = config.overridesByName();
    for (Map.Entry<String, Optional<String>> entry : configs.entrySet()) {
      String given = entry.getValue().map(String::strip).orElse(null);
      if (given != null
          && !given.equals(stored.get(entry.getKey()))
          && !given.equals(previous.get(entry.getKey()))) {
        throw TopicSettings.invalid(
            entry.getKey(), "contradicts the field for the same setting: remove one of them");
      }
    }
  }

  /** Returns the number of bytes to retain: at least 1, or -1 for unlimited. */
  private static OptionalLong retentionBytes(Fields fields) {
    OptionalLong bytes = fields.longInteger("retention_bytes", -1, Long.MAX_VALUE);
    if (bytes.isPresent() && bytes.getAsLong() == 0) {
      throw fields.invalid("retention_bytes", "must be at least 1, or -1 for unlimited");
    }
    return bytes;
  }

  private static OptionalLong segmentBytes(Fields fields) {
    return fields.longInteger(
        "segment_bytes", TopicConfig.MIN_SEGMENT_BYTES, TopicConfig.MAX_SEGMENT_BYTES);
  }

  private static OptionalInt maxRecordBytes(Fields fields) {
    return fields.integer("max_record_bytes", 1, TopicConfig.MAX_RECORD_BYTES_LIMIT);
  }

  private static Optional<Compression> compression(Fields fields) {
    return fields.oneOf("compression", Compression.values(), Compression::configName);
  }

  private static Optional<TimestampType> timestampType(Fields fields) {
    return fields.oneOf("timestamp_type", TimestampType.values(), TimestampType::text);
  }

  private static Optional<CleanupPolicy> cleanupPolicy(Fields fields) {
    return fields.text("cleanup_policy").equals(Optional.of(DELETE_AND_COMPACT))
        ? Optional.of(CleanupPolicy.COMPACT_AND_DELETE)
        : fields.oneOf("cleanup_policy", CleanupPolicy.values(), CleanupPolicy::text);
  }
}
