package io.ottla.service.queue;

import io.ottla.state.queue.DeliveryRange;
import io.ottla.storage.record.StoredRecord;

/** An event that a queue has given, or a dead letter. Its run has its deliveries and its lease. */
public record QueueEvent(QueuePartition partition, StoredRecord record, DeliveryRange run) {
  public long offset() {
    return record.offset();
  }
}
