package io.ottla.service.queue;

import io.ottla.service.fetch.reader.EventUids;
import io.ottla.state.queue.DeliveryRange;
import io.ottla.storage.record.StoredRecord;

/**
 * An event delivered by a queue, or a dead letter.
 *
 * @param range the range that contains the event, which holds its delivery count and lease
 */
public record QueueEvent(QueuePartition partition, StoredRecord record, DeliveryRange range) {
  public long offset() {
    return record.offset();
  }

  /** Returns the event's stable identity; see {@link EventUids}. */
  public String uid() {
    return new EventUids(partition.topic(), partition.key().partition()).of(record);
  }
}
