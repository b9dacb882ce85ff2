package io.ottla.client.consumer;

import io.ottla.client.TopicPartition;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The events of one partition read, topic read or group poll. Immutable.
 *
 * @param events the events, in order within each partition
 * @param nextOffset the next offset to read; -1 except for a partition read
 * @param blockedByTransaction whether an open Kafka transaction keeps existing events at {@code
 *     nextOffset} from being read; false except for a partition read
 * @param consumerId the member's consumer id; -1 except for a group poll
 * @param cursor the cursor for the next request; null for a partition read
 * @param owned the partitions for which the member may commit offsets; empty except for a group
 *     poll
 * @param filterErrors the number of events that were skipped because the filter could not evaluate
 *     them
 * @param scanLimitReached whether a filtered read ended early, so that more events may match even
 *     if this page is empty
 */
public record Page(
    List<JsonEvent> events,
    long nextOffset,
    boolean blockedByTransaction,
    long consumerId,
    @Nullable String cursor,
    Set<TopicPartition> owned,
    long filterErrors,
    boolean scanLimitReached) {
  /** {@return the events as records} */
  public List<ConsumerRecord> records() {
    return events.stream().map(JsonEvent::record).toList();
  }
}
