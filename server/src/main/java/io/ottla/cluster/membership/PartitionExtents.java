package io.ottla.cluster.membership;

import io.ottla.state.partition.PartitionReader.Extent;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Provides the offset ranges and sizes of local partition replicas to other nodes. Thread-safe. */
@FunctionalInterface
public interface PartitionExtents {
  /**
   * Offset range and size of one partition replica.
   *
   * @param directory the partition directory, relative to the broker directory
   */
  record ReplicaExtent(
      UUID topicId,
      int partition,
      long startOffset,
      long endOffset,
      long sizeBytes,
      String directory) {
    /** Creates an instance from the extent of a partition's log. */
    public static ReplicaExtent of(UUID topicId, int partition, Extent extent) {
      return new ReplicaExtent(
          topicId,
          partition,
          extent.startOffset(),
          extent.endOffset(),
          extent.sizeBytes(),
          extent.directory().toString());
    }

    /** Converts this back to the extent of a log. */
    public Extent extent() {
      return new Extent(startOffset, endOffset, sizeBytes, Path.of(directory));
    }
  }

  /**
   * Returns the extents of a cluster's partition replicas on this node.
   *
   * @param topicId the topic to include, or empty for all topics
   */
  List<ReplicaExtent> localExtents(UUID clusterId, Optional<UUID> topicId);
}
