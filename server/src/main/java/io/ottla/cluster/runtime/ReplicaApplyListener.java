package io.ottla.cluster.runtime;

import io.ottla.cluster.api.PartitionWaiters;
import io.ottla.state.partition.PartitionListener;
import java.util.UUID;

/** Wakes waiting readers and the catalog writer after a replica has applied an entry. */
record ReplicaApplyListener(
    PartitionWaiters waiters, UUID offsetsTopicId, CatalogWriter catalogWriter)
    implements PartitionListener {

  @Override
  public void onAppend(UUID topicId, int partition, long endOffset) {
    waiters.wake(topicId, partition);
    if (topicId.equals(offsetsTopicId)) {
      catalogWriter.wakeUp();
    }
  }

  @Override
  public void onDrop(UUID topicId, int partition) {
    waiters.wake(topicId, partition);
  }
}
