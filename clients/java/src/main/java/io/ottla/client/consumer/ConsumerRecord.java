package io.ottla.client.consumer;

import io.ottla.client.Header;
import io.ottla.client.TopicPartition;
import io.ottla.client.wire.Utf8;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A record that was read. Immutable, as long as nobody changes its arrays.
 *
 * @param topic the topic's name
 * @param partition the partition's number
 * @param offset the record's number in its partition
 * @param timestamp the record's time in milliseconds since 1970
 * @param key the key's bytes; null if there is no key
 * @param value exactly the stored bytes; null for a tombstone
 * @param headers the headers in their order
 */
@SuppressWarnings("ArrayRecordComponent")
public record ConsumerRecord(
    String topic,
    int partition,
    long offset,
    long timestamp,
    byte @Nullable [] key,
    byte @Nullable [] value,
    List<Header> headers) {
  /** Copies the list of headers. */
  public ConsumerRecord {
    headers = List.copyOf(headers);
  }

  /** {@return the key read as UTF-8, or null if there is none} */
  public @Nullable String keyText() {
    return key == null ? null : new String(key, StandardCharsets.UTF_8);
  }

  /** {@return the value read as UTF-8, or null if there is none} */
  public @Nullable String valueText() {
    return value == null ? null : new String(value, StandardCharsets.UTF_8);
  }

  @Override
  public String toString() {
    return "ConsumerRecord[topic=%s, partition=%d, offset=%d, timestamp=%d"
            .formatted(topic, partition, offset, timestamp)
        + ", key=%s, value=%s, headers=%s]".formatted(Utf8.shown(key), Utf8.shown(value), headers);
  }

  /** {@return the topic and the partition} */
  public TopicPartition topicPartition() {
    return new TopicPartition(topic, partition);
  }
}
