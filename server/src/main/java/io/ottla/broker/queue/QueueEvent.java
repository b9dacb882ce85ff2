package io.ottla.broker.queue;

import io.ottla.groups.queue.Run;
import io.ottla.log.batch.StoredRecord;

/** An event that a queue has given, or a dead letter. Its run has its deliveries and its lease. */
public record QueueEvent(QueuePartition partition, StoredRecord record, Run run) {
  public long offset() {
    return record.offset();
  }
}
