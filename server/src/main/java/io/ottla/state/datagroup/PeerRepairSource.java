package io.ottla.state.datagroup;

import io.ottla.state.partition.SegmentSource;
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
 * Fetches intact copies of a partition's batches from other replicas. Each batch is verified both
 * by the replica that returns it and by the caller. Thread-safe.
 */
record PeerRepairSource(
    DataGroupStateMachine localReplica, OtherReplicas otherReplicas, UUID topicId, int partition)
    implements RepairSource {
  private static final Logger LOG = LoggerFactory.getLogger(PeerRepairSource.class);

  @Override
  public void onCorruption() {
    localReplica.listener().onCorruption();
  }

  @Override
  public Optional<ByteBuffer> find(BatchPosition position, Predicate<ByteBuffer> isValid) {
    for (SegmentSource peer : otherReplicas.peersOf(localReplica)) {
      try {
        Optional<ByteBuffer> copy = peer.batchAt(topicId, partition, position);
        if (copy.isPresent() && isValid.test(copy.get())) {
          return copy;
        }
      } catch (IOException e) {
        // The peer is stopping or its disk has failed. Try the next one.
        LOG.debug(
            "failed to fetch batch from another replica: topicId={} partition={}",
            topicId,
            partition,
            e);
      }
    }
    return Optional.empty();
  }
}
