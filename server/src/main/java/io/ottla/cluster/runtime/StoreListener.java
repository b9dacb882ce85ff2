package io.ottla.cluster.runtime;

import io.ottla.cluster.api.PartitionWaiters;
import io.ottla.cluster.forwarding.RemoteDataGroup;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Wakes the readers and the catalog writer after a replica has applied an entry. */
record StoreListener(
    PartitionWaiters waiters,
    @Nullable RemoteDataGroup distant,
    UUID offsetsTopicId,
    CatalogWriter catalogWriter)
    implements PartitionListener {

  /** In a process that is alone, whoever submits the change wakes the workers. */
  @Override
  public void queueChanged(UUID topicId, int partition) {
    if (distant != null) {
      waiters.wake(topicId, partition);
      distant.changed(new PartitionId(topicId, partition));
    }
  }

  @Override
  public void appended(UUID topicId, int partition, long endOffset) {
    waiters.wake(topicId, partition);
    if (distant != null) {
      distant.changed(new PartitionId(topicId, partition));
    }
    if (topicId.equals(offsetsTopicId)) {
      catalogWriter.nudge();
    }
  }

  @Override
  public void dropped(UUID topicId, int partition) {
    if (distant != null) {
      distant.dropped(new PartitionId(topicId, partition));
    }
    waiters.wake(topicId, partition);
  }
}
