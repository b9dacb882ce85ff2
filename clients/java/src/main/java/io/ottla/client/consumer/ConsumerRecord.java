package io.ottla.client.consumer;

import io.ottla.client.Header;
import io.ottla.client.Stable;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Json;
import io.ottla.client.wire.Utf8;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * A record read from a topic. Immutable, provided that its arrays are not modified.
 *
 * @param topic the topic name
 * @param partition the partition number
 * @param offset the record's offset in the partition
 * @param timestamp the timestamp, in epoch milliseconds
 * @param key the key as stored, or as JSON if {@code keySchemaId} is set; null if there is none
 * @param value the value as stored, or as JSON if {@code schemaId} is set; null for a tombstone
 * @param headers the headers, in order
 * @param uid an opaque identifier of at most 64 ASCII characters, assigned by the server. It is the
 *     same on every read and after a restore, so it can serve as an event id or idempotency key
 * @param schemaId the schema with which the server decoded the value; null if it did not
 * @param decodeError why a key or value that starts with a schema id was not decoded, or null
 * @param keySchemaId the schema with which the server decoded the key; null if it did not
 */
@SuppressWarnings("ArrayRecordComponent")
@Stable
public record ConsumerRecord(
    String topic,
    int partition,
    long offset,
    long timestamp,
    byte @Nullable [] key,
    byte @Nullable [] value,
    List<Header> headers,
    String uid,
    @Nullable Integer schemaId,
    @Nullable String decodeError,
    @Nullable Integer keySchemaId) {
  /** Copies the list of headers. */
  public ConsumerRecord {
    headers = List.copyOf(headers);
  }

  /**
   * {@return the key decoded as UTF-8, or null if there is none} If the server has decoded the key
   * to a JSON string, this is its content, without quotes.
   */
  public @Nullable String keyText() {
    if (key == null) {
      return null;
    }
    if (keySchemaId != null) {
      try (JsonParser parser = Json.parser(key)) {
        if (parser.nextToken() == JsonToken.VALUE_STRING) {
          return parser.getString();
        }
      }
    }
    return new String(key, StandardCharsets.UTF_8);
  }

  /** {@return the value decoded as UTF-8, or null if there is none} */
  public @Nullable String valueText() {
    return value == null ? null : new String(value, StandardCharsets.UTF_8);
  }

  /**
   * {@return the time before which queues do not deliver the record, or null if it has none} It is
   * stored in the header {@code ottla-due}.
   */
  public @Nullable Instant dueAt() {
    String digits = header("ottla-due");
    return digits == null ? null : Instant.ofEpochMilli(Long.parseLong(digits));
  }

  /** {@return the id that the record was published with, or null if it has none} */
  public @Nullable String id() {
    return header("ottla-id");
  }

  /**
   * {@return the W3C headers {@code traceparent} and {@code tracestate}; empty without the first}
   */
  public Map<String, String> traceContext() {
    String parent = header("traceparent");
    String state = header("tracestate");
    if (parent == null) {
      return Map.of();
    }
    return state == null
        ? Map.of("traceparent", parent)
        : Map.of("traceparent", parent, "tracestate", state);
  }

  /**
   * {@return the last value of a header, decoded as UTF-8, or null if there is none}
   *
   * @param name the case-sensitive header name
   */
  public @Nullable String header(String name) {
    for (int i = headers.size() - 1; i >= 0; i--) {
      Header header = headers.get(i);
      if (header.name().equals(name) && header.value() != null) {
        return header.text();
      }
    }
    return null;
  }

  @Override
  public String toString() {
    return "ConsumerRecord[topic=%s, partition=%d, offset=%d, timestamp=%d"
            .formatted(topic, partition, offset, timestamp)
        + ", key=%s, value=%s, headers=%s]"
            .formatted(Utf8.preview(key), Utf8.preview(value), headers);
  }

  /** {@return the topic and the partition} */
  public TopicPartition topicPartition() {
    return new TopicPartition(topic, partition);
  }
}
