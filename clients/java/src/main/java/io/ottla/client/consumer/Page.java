package io.ottla.client.consumer;

import io.ottla.client.TopicPartition;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The events of one partition read or group poll. Immutable.
 *
 * @param events the events, in order within each partition
 * @param nextOffset the next offset to read; -1 for a group poll
 * @param blockedByTransaction whether an open Kafka transaction keeps existing events at {@code
 *     nextOffset} from being read; false for a group poll
 * @param consumerId the member's consumer id; -1 for a partition read
 * @param cursor the cursor for the next poll; null for a partition read
 * @param owned the partitions for which the member may commit offsets; empty for a partition read
 */
public record Page(
    List<JsonEvent> events,
    long nextOffset,
    boolean blockedByTransaction,
    long consumerId,
    @Nullable String cursor,
    Set<TopicPartition> owned) {
  /** {@return the events as records} */
  public List<ConsumerRecord> records() {
    return events.stream().map(JsonEvent::record).toList();
  }
}
