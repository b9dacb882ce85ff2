package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.api.PartitionWaiters;
import io.ottla.cluster.api.QueueSignals;
import io.ottla.cluster.maintenance.Scrubber;
import io.ottla.cluster.runtime.broker.CatalogWriter;
import io.ottla.cluster.serving.dispatch.JobDispatcher;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.UUID;
import java.util.function.Supplier;

/** Wakes waiting readers and background tasks after a replica has changed. */
record ReplicaApplyListener(
    PartitionWaiters waiters,
    QueueSignals queueSignals,
    Supplier<JobDispatcher> dispatcher,
    UUID offsetsTopicId,
    CatalogWriter catalogWriter,
    Scrubber scrubber)
    implements PartitionListener {

  @Override
  public void onAppend(UUID topicId, int partition, long endOffset) {
    waiters.wake(topicId, partition);
    queueSignals.onAppend(new PartitionId(topicId, partition));
    dispatcher.get().onChange(new QueueKey(topicId, partition, 0));
    if (topicId.equals(offsetsTopicId)) {
      catalogWriter.wakeUp();
    }
  }

  @Override
  public void onCorruption() {
    scrubber.onCorruption();
  }

  @Override
  public void onQueueChange(QueueKey key) {
    PartitionId waiterId = QueueSignals.waiterId(key);
    waiters.wake(waiterId.topicId(), waiterId.partition());
    queueSignals.onQueueChange(key);
    dispatcher.get().onChange(key);
  }

  @Override
  public void onDrop(UUID topicId, int partition) {
    waiters.wake(topicId, partition);
  }
}
