package io.ottla.state.partition;

import java.util.UUID;

/**
 * Receives the changes that a replica applied, so that waiting readers look again. Called on the
 * group's apply thread, so it must be quick and never block.
 */
public interface PartitionListener {
  /**
   * Reports that the partition was created or has grown, and that readers see it up to {@code
   * endOffset}.
   */
  void appended(UUID topicId, int partition, long endOffset);

  /** Reports that the partition was dropped. */
  void dropped(UUID topicId, int partition);

  /** Called after the state of a queue in the partition has changed. */
  default void queueChanged(UUID topicId, int partition) {}

  /** The listener that ignores all changes. */
  PartitionListener NONE =
      new PartitionListener() {
        @Override
        public void appended(UUID topicId, int partition, long endOffset) {}

        @Override
        public void dropped(UUID topicId, int partition) {}
      };
}
