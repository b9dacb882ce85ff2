package io.ottla.client.consumer;

import io.ottla.client.TopicPartition;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The events of one answer. Immutable.
 *
 * @param events the events, in their order within each partition
 * @param nextOffset the offset from which to continue in the partition; -1 if a group was read
 * @param consumerId the number of the group's member; -1 if a partition was read
 * @param cursor the cursor from which the member continues; null if a partition was read
 * @param owned the partitions that the member may commit; empty if a partition was read
 */
public record Page(
    List<JsonEvent> events,
    long nextOffset,
    long consumerId,
    @Nullable String cursor,
    Set<TopicPartition> owned) {
  /** {@return the events as records} */
  public List<ConsumerRecord> records() {
    return events.stream().map(JsonEvent::record).toList();
  }
}
