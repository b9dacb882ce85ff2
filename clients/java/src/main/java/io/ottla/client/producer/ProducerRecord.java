package io.ottla.client.producer;

import io.ottla.client.Experimental;
import io.ottla.client.Header;
import io.ottla.client.Stable;
import io.ottla.client.wire.JsonText;
import io.ottla.client.wire.Utf8;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record to be sent. Immutable, provided that its arrays are not modified. Records with the same
 * content are equal.
 */
@Stable
public final class ProducerRecord {
  private final String topic;
  private final @Nullable Integer partition;
  private final @Nullable Long timestamp;
  private final byte @Nullable [] key;
  private final byte @Nullable [] value;
  private final List<Header> headers;
  private final @Nullable String id;
  private final long delayMs;
  private final @Nullable Integer schemaId;
  private final @Nullable Integer keySchemaId;

  /** Whether the value is already known to pass {@link JsonText#isSingleValue(byte[])}. */
  private final boolean isKnownJson;

  /** The fields of a record that is being created. One owner at a time. */
  private static final class Draft {
    final String topic;
    @Nullable Integer partition;
    @Nullable Long timestamp;
    final byte @Nullable [] key;
    final byte @Nullable [] value;
    List<Header> headers;
    @Nullable String id;
    long delayMs;
    @Nullable Integer schemaId;
    @Nullable Integer keySchemaId;
    boolean isKnownJson;

    Draft(
        String topic,
        @Nullable Integer partition,
        @Nullable Long timestamp,
        byte @Nullable [] key,
        byte @Nullable [] value,
        List<Header> headers,
        @Nullable String id) {
      this.topic = topic;
      this.partition = partition;
      this.timestamp = timestamp;
      this.key = key;
      this.value = value;
      this.headers = headers;
      this.id = id;
    }
  }

  private ProducerRecord(Draft draft) {
    topic = Objects.requireNonNull(draft.topic, "topic");
    partition = draft.partition;
    timestamp = draft.timestamp;
    key = draft.key;
    value = draft.value;
    headers = List.copyOf(draft.headers);
    id = draft.id;
    delayMs = draft.delayMs;
    schemaId = draft.schemaId;
    keySchemaId = draft.keySchemaId;
    isKnownJson = draft.isKnownJson;
  }

  /**
   * Creates a record without a delay.
   *
   * @param topic the topic name
   * @param partition the partition number, or null
   * @param timestamp epoch milliseconds, or null
   * @param key the key's bytes, or null
   * @param value the value's bytes, or null
   * @param headers the headers, in order
   * @param id the id, or null
   */
  @Experimental
  public ProducerRecord(
      String topic,
      @Nullable Integer partition,
      @Nullable Long timestamp,
      byte @Nullable [] key,
      byte @Nullable [] value,
      List<Header> headers,
      @Nullable String id) {
    this(new Draft(topic, partition, timestamp, key, value, headers, id));
  }

  /**
   * {@return a record with a binary key and value}
   *
   * @param topic the topic name
   * @param key the key; may be null
   * @param value the value; null for a tombstone
   */
  public static ProducerRecord of(String topic, byte @Nullable [] key, byte @Nullable [] value) {
    return new ProducerRecord(topic, null, null, key, value, List.of(), null);
  }

  /**
   * {@return a record with a JSON value}
   *
   * @param topic the topic name
   * @param key the key; may be null
   * @param json a single JSON value, stored verbatim except for surrounding whitespace
   * @throws IllegalArgumentException if the text is invalid JSON or the JSON literal {@code null},
   *     or if it or the key has an unpaired surrogate
   */
  public static ProducerRecord ofJson(String topic, @Nullable String key, String json) {
    String text = Objects.requireNonNull(json, "json").strip();
    boolean isInline = JsonText.isSingleValue(text);
    byte[] value = Utf8.encode(isInline ? text : JsonText.validate(text));
    Draft draft = of(topic, key == null ? null : Utf8.encode(key), value).toDraft();
    draft.isKnownJson = isInline;
    return new ProducerRecord(draft);
  }

  /**
   * {@return a copy of this record with the given partition}
   *
   * @param newPartition the partition number
   */
  public ProducerRecord withPartition(int newPartition) {
    Draft draft = toDraft();
    draft.partition = newPartition;
    return new ProducerRecord(draft);
  }

  /**
   * {@return a copy of this record with the given timestamp}
   *
   * @param timestampMs the timestamp, in epoch milliseconds
   */
  public ProducerRecord withTimestamp(long timestampMs) {
    Draft draft = toDraft();
    draft.timestamp = timestampMs;
    return new ProducerRecord(draft);
  }

  /**
   * {@return a copy of this record with an additional header}
   *
   * @param header the header to add
   */
  public ProducerRecord withHeader(Header header) {
    List<Header> newHeaders = new ArrayList<>(headers);
    newHeaders.add(header);
    Draft draft = toDraft();
    draft.headers = newHeaders;
    return new ProducerRecord(draft);
  }

  /**
   * Returns a copy of this record with a deduplication id, such as an order number. Ids are
   * deduplicated per partition for the topic's {@code min_id_window_ms}, by default seven days,
   * even across restarts. Reusing an id with a different key, value or delay fails with {@code
   * id_reused}. A record without a key is partitioned by its id.
   *
   * @param newId 1 to 256 bytes in UTF-8
   * @return the new record
   */
  public ProducerRecord withId(String newId) {
    Draft draft = toDraft();
    draft.id = newId;
    return new ProducerRecord(draft);
  }

  /**
   * {@return a copy of this record that queues deliver only after a delay}
   *
   * @param delay measured from when the server receives the record; up to 30 days
   */
  public ProducerRecord withDelay(Duration delay) {
    Draft draft = toDraft();
    draft.delayMs = delay.toMillis();
    return new ProducerRecord(draft);
  }

  /**
   * {@return a copy of this record that queues do not deliver before the given time} It replaces
   * any delay.
   *
   * @param dueAt a time within the bounds of {@link #withDelay}, or in the past for immediate
   *     delivery
   */
  public ProducerRecord withDueAt(Instant dueAt) {
    List<Header> newHeaders = new ArrayList<>(headers);
    newHeaders.removeIf(header -> header.name().equals("ottla-due"));
    newHeaders.add(Header.of("ottla-due", Long.toString(dueAt.toEpochMilli())));
    Draft draft = toDraft();
    draft.headers = newHeaders;
    draft.delayMs = 0;
    return new ProducerRecord(draft);
  }

  /**
   * {@return a copy of this record whose JSON value the server encodes with a registered schema}
   *
   * @param newSchemaId the schema id; null to use the latest version on a {@code framed} topic
   */
  public ProducerRecord withSchemaId(@Nullable Integer newSchemaId) {
    Draft draft = toDraft();
    draft.schemaId = newSchemaId;
    return new ProducerRecord(draft);
  }

  /**
   * {@return a copy of this record whose key is JSON, which the server encodes with a registered
   * schema}
   *
   * @param newKeySchemaId the schema id; null to use the latest version if the topic validates its
   *     keys
   */
  public ProducerRecord withKeySchemaId(@Nullable Integer newKeySchemaId) {
    Draft draft = toDraft();
    draft.keySchemaId = newKeySchemaId;
    return new ProducerRecord(draft);
  }

  /**
   * {@return a copy of this record that continues a trace} A record that has a {@code traceparent}
   * header keeps its own context.
   *
   * @param context the headers of W3C Trace Context by their lower-case names, as returned by
   *     {@code ConsumerRecord.traceContext} or written by a tracing library. Only {@code
   *     traceparent} and {@code tracestate} are used
   */
  public ProducerRecord withTraceContext(Map<String, String> context) {
    String parent = context.get("traceparent");
    if (parent == null
        || headers.stream().anyMatch(header -> header.name().equals("traceparent"))) {
      return this;
    }
    ProducerRecord traced = withHeader(Header.of("traceparent", parent));
    String state = context.get("tracestate");
    return state == null ? traced : traced.withHeader(Header.of("tracestate", state));
  }

  private Draft toDraft() {
    Draft draft = new Draft(topic, partition, timestamp, key, value, headers, id);
    draft.delayMs = delayMs;
    draft.schemaId = schemaId;
    draft.keySchemaId = keySchemaId;
    draft.isKnownJson = isKnownJson;
    return draft;
  }

  /** Returns whether the value can be sent as inline JSON. */
  boolean hasJsonValue() {
    return isKnownJson || (value != null && JsonText.isSingleValue(value));
  }

  /**
   * {@return this record as an event of the HTTP API: a JSON object in UTF-8, including the topic}
   */
  @Experimental
  public byte[] toJson() {
    return EventJson.encodeWithTopic(this);
  }

  /** {@return the topic name} */
  public String topic() {
    return topic;
  }

  /** {@return the partition number; null to let the producer choose, by key if there is one} */
  public @Nullable Integer partition() {
    return partition;
  }

  /** {@return the timestamp in epoch milliseconds; null for the send time} */
  public @Nullable Long timestamp() {
    return timestamp;
  }

  /** {@return the key, or null; records with the same key stay in order} */
  public byte @Nullable [] key() {
    return key;
  }

  /**
   * {@return the value; null for a tombstone, which deletes its key from a compacted topic} Bytes
   * that form a single JSON value are presented to readers as JSON; other bytes are returned
   * unchanged.
   */
  public byte @Nullable [] value() {
    return value;
  }

  /** {@return the headers; names need not be unique} */
  public List<Header> headers() {
    return headers;
  }

  /** {@return the deduplication id (see {@link #withId}); null for none} */
  public @Nullable String id() {
    return id;
  }

  /** {@return how long queues delay delivery of the record, in milliseconds} */
  public long delayMs() {
    return delayMs;
  }

  /** {@return the schema id of the value (see {@link #withSchemaId}); null for none} */
  public @Nullable Integer schemaId() {
    return schemaId;
  }

  /** {@return the schema id of the key (see {@link #withKeySchemaId}); null for none} */
  public @Nullable Integer keySchemaId() {
    return keySchemaId;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ProducerRecord that
        && topic.equals(that.topic)
        && Objects.equals(partition, that.partition)
        && Objects.equals(timestamp, that.timestamp)
        && Arrays.equals(key, that.key)
        && Arrays.equals(value, that.value)
        && headers.equals(that.headers)
        && Objects.equals(id, that.id)
        && delayMs == that.delayMs
        && Objects.equals(schemaId, that.schemaId)
        && Objects.equals(keySchemaId, that.keySchemaId);
  }

  @Override
  public int hashCode() {
    return Objects.hash(
        topic,
        partition,
        timestamp,
        Arrays.hashCode(key),
        Arrays.hashCode(value),
        headers,
        id,
        delayMs,
        schemaId,
        keySchemaId);
  }

  @Override
  public String toString() {
    return "ProducerRecord[topic=%s, partition=%s, timestamp=%s, key=%s, value=%s, headers=%s]"
        .formatted(topic, partition, timestamp, Utf8.preview(key), Utf8.preview(value), headers);
  }
}
