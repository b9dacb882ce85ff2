package io.ottla.state.partition;

import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.UUID;

/**
 * Notified of the changes that a replica applies, so that waiting readers can be woken. Called on
 * the group's apply thread, so implementations must be fast and must not block.
 */
public interface PartitionListener {
  /**
   * Called after a partition is created, or when more records may have become readable.
   *
   * @param endOffset the log end offset
   */
  void onAppend(UUID topicId, int partition, long endOffset);

  /** Called after a partition is dropped or transferred to a child group. */
  void onDrop(UUID topicId, int partition);

  /** Called after the state of a queue in a partition has changed. */
  default void onQueueChange(QueueKey key) {}

  /** Called, on any thread, when corruption is found in a partition. */
  default void onCorruption() {}

  /** A listener that does nothing. */
  PartitionListener NONE =
      new PartitionListener() {
        @Override
        public void onAppend(UUID topicId, int partition, long endOffset) {}

        @Override
        public void onDrop(UUID topicId, int partition) {}
      };
}
