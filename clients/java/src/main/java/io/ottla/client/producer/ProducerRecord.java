package io.ottla.client.producer;

import io.ottla.client.Header;
import io.ottla.client.wire.JsonText;
import io.ottla.client.wire.Utf8;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A record to be sent. Immutable, as long as nobody changes its arrays.
 *
 * @param topic the topic's name
 * @param partition the partition's number; null to derive it from the key, or to let the producer
 *     choose
 * @param timestamp the record's time in milliseconds since 1970; null for the time of sending
 * @param key the key's bytes; null for no key; records with equal keys keep their order
 * @param value the value's bytes; null for a tombstone, which deletes its key from a compacted
 *     topic. Bytes that are one JSON value are JSON to every reader; other bytes come back
 *     unchanged
 * @param headers the headers; a name may occur several times
 * @param id the record's own id, see {@link #withId}; null for none
 * @param delayMs the milliseconds for which queues hold the record back
 */
@SuppressWarnings("ArrayRecordComponent")
public record ProducerRecord(
    String topic,
    @Nullable Integer partition,
    @Nullable Long timestamp,
    byte @Nullable [] key,
    byte @Nullable [] value,
    List<Header> headers,
    @Nullable String id,
    long delayMs) {
  /** Checks that there is a topic, and copies the list of headers. */
  public ProducerRecord {
    Objects.requireNonNull(topic, "topic");
    headers = List.copyOf(headers);
  }

  /**
   * Creates a record without a delay.
   *
   * @param topic the topic's name
   * @param partition the partition's number, or null
   * @param timestamp milliseconds since 1970, or null
   * @param key the key's bytes, or null
   * @param value the value's bytes, or null
   * @param headers the headers, in their order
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
    this(topic, partition, timestamp, key, value, headers, id, 0);
  }

  /**
   * {@return a record with a key and a value of bytes}
   *
   * @param topic the topic's name
   * @param key the key's bytes; null for no key
   * @param value the value's bytes; null for a tombstone
   */
  public static ProducerRecord of(String topic, byte @Nullable [] key, byte @Nullable [] value) {
    return new ProducerRecord(topic, null, null, key, value, List.of(), null);
  }

  /**
   * {@return a record with a JSON value}
   *
   * @param topic the topic's name
   * @param key the key; null for no key
   * @param json the text of one JSON value, which is stored as it is, without the space around it
   * @throws IllegalArgumentException if the text is not JSON, or is {@code null}
   */
  public static ProducerRecord ofJson(String topic, @Nullable String key, String json) {
    return of(
        topic, Utf8.bytes(key), Utf8.bytes(JsonText.checked(Objects.requireNonNull(json, "json"))));
  }

  /**
   * {@return the same record for another partition}
   *
   * @param number the partition's number
   */
  public ProducerRecord withPartition(int number) {
    return new ProducerRecord(topic, number, timestamp, key, value, headers, id, delayMs);
  }

  /**
   * {@return the same record with another time}
   *
   * @param millis milliseconds since 1970
   */
  public ProducerRecord withTimestamp(long millis) {
    return new ProducerRecord(topic, partition, millis, key, value, headers, id, delayMs);
  }

  /**
   * {@return the same record with an additional header}
   *
   * @param header the header to add
   */
  public ProducerRecord withHeader(Header header) {
    List<Header> more = new ArrayList<>(headers);
    more.add(header);
    return new ProducerRecord(topic, partition, timestamp, key, value, more, id, delayMs);
  }

  /**
   * Returns the same record with an id, such as the number of an order. A partition stores each id
   * once within a window of up to 24 hours, also across restarts. The same id with another key or
   * value fails with {@code id_reused}. Without a key, the id chooses the partition.
   *
   * @param newId 1 to 256 bytes in UTF-8
   * @return the new record
   */
  public ProducerRecord withId(String newId) {
    return new ProducerRecord(topic, partition, timestamp, key, value, headers, newId, delayMs);
  }

  /**
   * {@return the same record, which queues give to their workers only later}
   *
   * @param delay up to 30 days, from the moment at which the record is stored
   */
  public ProducerRecord withDelay(Duration delay) {
    return new ProducerRecord(
        topic, partition, timestamp, key, value, headers, id, delay.toMillis());
  }

  @Override
  public String toString() {
    return "ProducerRecord[topic=%s, partition=%s, timestamp=%s, key=%s, value=%s, headers=%s]"
        .formatted(topic, partition, timestamp, Utf8.shown(key), Utf8.shown(value), headers);
  }
}
