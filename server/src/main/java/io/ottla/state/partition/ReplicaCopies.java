package io.ottla.state.partition;

import io.ottla.storage.log.RepairSource;
import io.ottla.storage.segment.BatchPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds batches of one partition on other replicas. Thread-safe. A replica returns only batches
 * that it has verified itself, and the caller verifies them again.
 */
record ReplicaCopies(
    DataGroupStateMachine asking, OtherReplicas others, UUID topicId, int partition)
    implements RepairSource {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaCopies.class);

  @Override
  public Optional<ByteBuffer> find(BatchPosition place, Predicate<ByteBuffer> isRight) {
    for (SegmentSource other : others.besides(asking)) {
      try {
        Optional<ByteBuffer> copy = other.batchAt(topicId, partition, place);
        if (copy.isPresent() && isRight.test(copy.get())) {
          return copy;
        }
      } catch (IOException e) {
        // The replica stops or its disk fails. Another replica may have the batch.
        LOG.debug("no copy: topicId={} partition={}", topicId, partition, e);
      }
    }
    return Optional.empty();
  }
}
