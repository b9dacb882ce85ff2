package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import io.ottla.client.Header;
import io.ottla.client.Internal;
import io.ottla.client.Stable;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Json;
import io.ottla.client.wire.Utf8;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * A record read from a topic. Immutable, provided that its arrays are not modified. Records with
 * the same content are equal, whatever their cursors and JSON.
 */
@Stable
public final class ConsumerRecord {
  private static final int OVERHEAD_BYTES = 64;

  private final String topic;
  private final int partition;
  private final long offset;
  private final long timestamp;
  private final byte @Nullable [] key;
  private final byte @Nullable [] value;
  private final List<Header> headers;
  private final String uid;
  private final @Nullable Integer schemaId;
  private final @Nullable String decodeError;
  private final @Nullable Integer keySchemaId;
  private final @Nullable String cursor;
  private final byte @Nullable [] json;

  private ConsumerRecord(Builder builder) {
    topic = builder.topic;
    partition = builder.partition;
    offset = builder.offset;
    timestamp = builder.timestamp;
    key = builder.key;
    value = builder.value;
    headers = builder.headers;
    uid = builder.uid == null ? partition + "-" + offset : builder.uid;
    schemaId = builder.schemaId;
    decodeError = builder.decodeError;
    keySchemaId = builder.keySchemaId;
    cursor = builder.cursor;
    json = builder.json;
  }

  /**
   * {@return a builder, for example to test code that processes records without a server}
   *
   * @param topic the topic name
   * @param partition the partition number
   * @param offset the record's offset in the partition
   */
  @Experimental
  public static Builder builder(String topic, int partition, long offset) {
    return new Builder(topic, partition, offset);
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

  /** {@return the topic name} */
  public String topic() {
    return topic;
  }

  /** {@return the partition number} */
  public int partition() {
    return partition;
  }

  /** {@return the record's offset in the partition} */
  public long offset() {
    return offset;
  }

  /** {@return the timestamp, in epoch milliseconds} */
  public long timestamp() {
    return timestamp;
  }

  /**
   * {@return the key as stored, or as JSON if {@code keySchemaId} is set; null if there is none}
   */
  public byte @Nullable [] key() {
    return key;
  }

  /** {@return the value as stored, or as JSON if {@code schemaId} is set; null for a tombstone} */
  public byte @Nullable [] value() {
    return value;
  }

  /** {@return the headers, in order} */
  public List<Header> headers() {
    return headers;
  }

  /**
   * {@return an opaque identifier of at most 64 ASCII characters, assigned by the server} It is the
   * same on every read and after a restore, so it can serve as an event id or idempotency key.
   */
  public String uid() {
    return uid;
  }

  /** {@return the schema with which the server decoded the value; null if it did not} */
  public @Nullable Integer schemaId() {
    return schemaId;
  }

  /** {@return why a key or value that starts with a schema id was not decoded, or null} */
  public @Nullable String decodeError() {
    return decodeError;
  }

  /** {@return the schema with which the server decoded the key; null if it did not} */
  public @Nullable Integer keySchemaId() {
    return keySchemaId;
  }

  /**
   * {@return the opaque position after this record, at which {@link OttlaReader#readTopic} can
   * continue; null unless that method has read the record}
   */
  public @Nullable String cursor() {
    return cursor;
  }

  /**
   * {@return the event's JSON object as the server has sent it, or null if it has sent another
   * format} {@link ReadRequest#withJson} asks for it. It has no whitespace between tokens, except
   * within the value, which appears exactly as stored.
   */
  @Experimental
  public byte @Nullable [] json() {
    return json;
  }

  /** {@return about what the record counts toward the {@code max_bytes} of a read} */
  @Internal
  public int sizeBytes() {
    int sizeBytes = OVERHEAD_BYTES + length(key) + length(value);
    for (Header header : headers) {
      sizeBytes += OVERHEAD_BYTES + header.name().length() + length(header.value());
    }
    return sizeBytes;
  }

  private static int length(byte @Nullable [] bytes) {
    return bytes == null ? 0 : bytes.length;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ConsumerRecord that
        && topic.equals(that.topic)
        && partition == that.partition
        && offset == that.offset
        && timestamp == that.timestamp
        && Arrays.equals(key, that.key)
        && Arrays.equals(value, that.value)
        && headers.equals(that.headers)
        && uid.equals(that.uid)
        && Objects.equals(schemaId, that.schemaId)
        && Objects.equals(decodeError, that.decodeError)
        && Objects.equals(keySchemaId, that.keySchemaId);
  }

  @Override
  public int hashCode() {
    return Objects.hash(
        topic,
        partition,
        offset,
        timestamp,
        Arrays.hashCode(key),
        Arrays.hashCode(value),
        headers,
        uid,
        schemaId,
        decodeError,
        keySchemaId);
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

  /** Builds a {@link ConsumerRecord}. Not thread-safe. */
  @Experimental
  public static final class Builder {
    private final String topic;
    private final int partition;
    private final long offset;
    private long timestamp;
    private byte @Nullable [] key;
    private byte @Nullable [] value;
    private List<Header> headers = List.of();
    private @Nullable String uid;
    private @Nullable Integer schemaId;
    private @Nullable String decodeError;
    private @Nullable Integer keySchemaId;
    private @Nullable String cursor;
    private byte @Nullable [] json;

    private Builder(String topic, int partition, long offset) {
      this.topic = Objects.requireNonNull(topic, "topic");
      this.partition = partition;
      this.offset = offset;
    }

    /**
     * Sets the timestamp.
     *
     * @param timestamp epoch milliseconds; 0 by default
     * @return this builder
     */
    public Builder timestamp(long timestamp) {
      this.timestamp = timestamp;
      return this;
    }

    /**
     * Sets the key, which is not copied.
     *
     * @param key null by default
     * @return this builder
     */
    public Builder key(byte @Nullable [] key) {
      this.key = key;
      return this;
    }

    /**
     * Sets the value, which is not copied.
     *
     * @param value null (the default) for a tombstone
     * @return this builder
     */
    public Builder value(byte @Nullable [] value) {
      this.value = value;
      return this;
    }

    /**
     * Sets the headers.
     *
     * @param headers empty by default
     * @return this builder
     */
    public Builder headers(List<Header> headers) {
      this.headers = List.copyOf(headers);
      return this;
    }

    /**
     * Sets the identifier.
     *
     * @param uid by default, one that differs for each partition and offset
     * @return this builder
     */
    public Builder uid(String uid) {
      this.uid = uid;
      return this;
    }

    /**
     * Sets the schema with which the value was decoded.
     *
     * @param schemaId null by default
     * @return this builder
     */
    public Builder schemaId(@Nullable Integer schemaId) {
      this.schemaId = schemaId;
      return this;
    }

    /**
     * Sets why the key or value was not decoded.
     *
     * @param decodeError null by default
     * @return this builder
     */
    public Builder decodeError(@Nullable String decodeError) {
      this.decodeError = decodeError;
      return this;
    }

    /**
     * Sets the schema with which the key was decoded.
     *
     * @param keySchemaId null by default
     * @return this builder
     */
    public Builder keySchemaId(@Nullable Integer keySchemaId) {
      this.keySchemaId = keySchemaId;
      return this;
    }

    /**
     * Sets the position after the record.
     *
     * @param cursor null by default
     * @return this builder
     */
    public Builder cursor(@Nullable String cursor) {
      this.cursor = cursor;
      return this;
    }

    Builder json(byte[] json) {
      this.json = json;
      return this;
    }

    /** {@return the record} */
    public ConsumerRecord build() {
      return new ConsumerRecord(this);
    }
  }
}
