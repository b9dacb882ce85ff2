package io.ottla.http.handler;

import static java.util.stream.Collectors.joining;

import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.state.metadata.CleanupPolicy;
import io.ottla.state.metadata.TimestampType;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.storage.record.Compression;
import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Parses and validates the settings in cluster and topic requests. Each method returns empty if its
 * field is absent.
 */
final class TopicFields {
  /** The field names for the retention time: {@code retention_policies} and its aliases. */
  public static final Set<String> RETENTION =
      Set.of("retention_policies", "retention_hours", "retention_ms");

  private static final String DELETE_AND_COMPACT = "delete,compact";

  private TopicFields() {}

  /** Returns the number of partitions. */
  public static OptionalInt partitions(Fields fields) throws InvalidJsonException {
    return fields.integer("partitions", 1, Topic.MAX_PARTITIONS);
  }

  /**
   * Returns the retention time in hours: at least one millisecond, or -1 for unlimited. At most one
   * of the fields in {@link #RETENTION} may be set.
   */
  public static OptionalDouble retentionHours(Fields fields) throws InvalidJsonException {
    String field = null;
    for (String name : new TreeSet<>(RETENTION)) {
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
    double value = fields.number(field).orElseThrow();
    double hours =
        field.equals("retention_ms") && value != -1 ? value / TopicConfig.MS_PER_HOUR : value;
    if (!TopicConfig.isValidRetention(hours)) {
      throw fields.invalid(field, TopicConfig.RETENTION_RULE);
    }
    return OptionalDouble.of(hours);
  }

  /** Returns the number of bytes to retain: at least 1, or -1 for unlimited. */
  static OptionalLong retentionBytes(Fields fields) throws InvalidJsonException {
    OptionalLong bytes = fields.longInteger("retention_bytes", -1, Long.MAX_VALUE);
    if (bytes.isPresent() && bytes.getAsLong() == 0) {
      throw fields.invalid("retention_bytes", "must be at least 1, or -1 for unlimited");
    }
    return bytes;
  }

  static OptionalLong segmentBytes(Fields fields) throws InvalidJsonException {
    return fields.longInteger(
        "segment_bytes", TopicConfig.MIN_SEGMENT_BYTES, TopicConfig.MAX_SEGMENT_BYTES);
  }

  static OptionalInt maxRecordBytes(Fields fields) throws InvalidJsonException {
    return fields.integer("max_record_bytes", 1, TopicConfig.MAX_RECORD_BYTES_LIMIT);
  }

  static Optional<Compression> compression(Fields fields) throws InvalidJsonException {
    return oneOf(fields, "compression", Compression.values(), Compression::configName);
  }

  static Optional<TimestampType> timestampType(Fields fields) throws InvalidJsonException {
    return oneOf(fields, "timestamp_type", TimestampType.values(), TimestampType::text);
  }

  static Optional<CleanupPolicy> cleanupPolicy(Fields fields) throws InvalidJsonException {
    return fields.text("cleanup_policy").equals(Optional.of(DELETE_AND_COMPACT))
        ? Optional.of(CleanupPolicy.COMPACT_AND_DELETE)
        : oneOf(fields, "cleanup_policy", CleanupPolicy.values(), CleanupPolicy::text);
  }

  private static <T> Optional<T> oneOf(
      Fields fields, String name, T[] allowed, Function<T, String> toText)
      throws InvalidJsonException {
    Optional<String> value = fields.text(name);
    if (value.isEmpty()) {
      return Optional.empty();
    }
    for (T candidate : allowed) {
      if (toText.apply(candidate).equals(value.get())) {
        return Optional.of(candidate);
      }
    }
    throw fields.invalid(
        name, "must be " + Arrays.stream(allowed).map(toText).sorted().collect(joining(" or ")));
  }
}
