package io.ottla.client.producer;

import io.ottla.client.Header;
import io.ottla.client.Stable;
import io.ottla.client.wire.JsonText;
import io.ottla.client.wire.Utf8;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record to be sent. Immutable, provided that its arrays are not modified.
 *
 * @param topic the topic name
 * @param partition the partition number; null to let the producer choose, by key if there is one
 * @param timestamp the timestamp in epoch milliseconds; null for the send time
 * @param key the key, or null; records with the same key stay in order
 * @param value the value; null for a tombstone, which deletes its key from a compacted topic. Bytes
 *     that form a single JSON value are presented to readers as JSON; other bytes are returned
 *     unchanged
 * @param headers the headers; names need not be unique
 * @param id the deduplication id (see {@link #withId}); null for none
 * @param delayMs how long queues delay delivery of the record, in milliseconds
 * @param schemaId see {@link #withSchemaId}; null for none
 * @param keySchemaId see {@link #withKeySchemaId}; null for none
 */
@SuppressWarnings("ArrayRecordComponent")
@Stable
public record ProducerRecord(
    String topic,
    @Nullable Integer partition,
    @Nullable Long timestamp,
    byte @Nullable [] key,
    byte @Nullable [] value,
    List<Header> headers,
    @Nullable String id,
    long delayMs,
    @Nullable Integer schemaId,
    @Nullable Integer keySchemaId) {
  /** Rejects a null topic and copies the headers. */
  public ProducerRecord {
    Objects.requireNonNull(topic, "topic");
    headers = List.copyOf(headers);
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
  public ProducerRecord(
      String topic,
      @Nullable Integer partition,
      @Nullable Long timestamp,
      byte @Nullable [] key,
      byte @Nullable [] value,
      List<Header> headers,
      @Nullable String id) {
    this(topic, partition, timestamp, key, value, headers, id, 0, null, null);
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
   * @throws IllegalArgumentException if the text is invalid JSON or the JSON literal {@code null}
   */
  public static ProducerRecord ofJson(String topic, @Nullable String key, String json) {
    return of(
        topic,
        Utf8.bytes(key),
        Utf8.bytes(JsonText.validate(Objects.requireNonNull(json, "json"))));
  }

  /**
   * {@return a copy of this record with the given partition}
   *
   * @param newPartition the partition number
   */
  public ProducerRecord withPartition(int newPartition) {
    return new ProducerRecord(
        topic, newPartition, timestamp, key, value, headers, id, delayMs, schemaId, keySchemaId);
  }

  /**
   * {@return a copy of this record with the given timestamp}
   *
   * @param timestampMs the timestamp, in epoch milliseconds
   */
  public ProducerRecord withTimestamp(long timestampMs) {
    return new ProducerRecord(
        topic, partition, timestampMs, key, value, headers, id, delayMs, schemaId, keySchemaId);
  }

  /**
   * {@return a copy of this record with an additional header}
   *
   * @param header the header to add
   */
  public ProducerRecord withHeader(Header header) {
    List<Header> newHeaders = new ArrayList<>(headers);
    newHeaders.add(header);
    return new ProducerRecord(
        topic, partition, timestamp, key, value, newHeaders, id, delayMs, schemaId, keySchemaId);
  }

  /**
   * Returns a copy of this record with a deduplication id, such as an order number. Ids are
   * deduplicated per partition for up to 24 hours, even across restarts. Reusing an id with a
   * different key, value or delay fails with {@code id_reused}. A record without a key is
   * partitioned by its id.
   *
   * @param newId 1 to 256 bytes in UTF-8
   * @return the new record
   */
  public ProducerRecord withId(String newId) {
    return new ProducerRecord(
        topic, partition, timestamp, key, value, headers, newId, delayMs, schemaId, keySchemaId);
  }

  /**
   * {@return a copy of this record that queues deliver only after a delay}
   *
   * @param delay measured from when the server receives the record; up to 30 days, and less than
   *     the topic's retention
   */
  public ProducerRecord withDelay(Duration delay) {
    return new ProducerRecord(
        topic,
        partition,
        timestamp,
        key,
        value,
        headers,
        id,
        delay.toMillis(),
        schemaId,
        keySchemaId);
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
    return new ProducerRecord(
        topic, partition, timestamp, key, value, newHeaders, id, 0, schemaId, keySchemaId);
  }

  /**
   * {@return a copy of this record whose JSON value the server encodes with a registered schema}
   *
   * @param newSchemaId the schema id; null to use the latest version on a {@code framed} topic
   */
  public ProducerRecord withSchemaId(@Nullable Integer newSchemaId) {
    return new ProducerRecord(
        topic, partition, timestamp, key, value, headers, id, delayMs, newSchemaId, keySchemaId);
  }

  /**
   * {@return a copy of this record whose key is JSON, which the server encodes with a registered
   * schema}
   *
   * @param newKeySchemaId the schema id; null to use the latest version if the topic validates its
   *     keys
   */
  public ProducerRecord withKeySchemaId(@Nullable Integer newKeySchemaId) {
    return new ProducerRecord(
        topic, partition, timestamp, key, value, headers, id, delayMs, schemaId, newKeySchemaId);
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

  /**
   * {@return this record as an event of the HTTP API: a JSON object in UTF-8, including the topic}
   */
  public byte[] toJson() {
    return EventJson.encodeWithTopic(this);
  }

  @Override
  public String toString() {
    return "ProducerRecord[topic=%s, partition=%s, timestamp=%s, key=%s, value=%s, headers=%s]"
        .formatted(topic, partition, timestamp, Utf8.preview(key), Utf8.preview(value), headers);
  }
}
