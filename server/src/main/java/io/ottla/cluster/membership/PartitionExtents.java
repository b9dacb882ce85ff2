package io.ottla.cluster.membership;

import io.ottla.state.partition.PartitionReader.Extent;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Tells other nodes what the broker here holds of a cluster. Thread-safe. */
@FunctionalInterface
public interface PartitionExtents {
  /**
   * What a broker holds of one partition.
   *
   * @param directory the partition's directory, relative to the broker's
   */
  record ReplicaExtent(
      UUID topicId,
      int partition,
      long startOffset,
      long endOffset,
      long sizeBytes,
      String directory) {
    /** Returns what the log of a partition holds. */
    public static ReplicaExtent of(UUID topicId, int partition, Extent extent) {
      return new ReplicaExtent(
          topicId,
          partition,
          extent.startOffset(),
          extent.endOffset(),
          extent.sizeBytes(),
          extent.directory().toString());
    }

    /** Returns the same as the log itself would describe it. */
    public Extent extent() {
      return new Extent(startOffset, endOffset, sizeBytes, Path.of(directory));
    }
  }

  /**
   * Returns what the broker here holds.
   *
   * @param topicId the topic that is asked for; empty for all
   */
  List<ReplicaExtent> held(UUID clusterId, Optional<UUID> topicId);
}
