package io.ottla.service.admin;

import io.ottla.state.metadata.TopicConfig;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/** A topic as its users see it. Immutable. */
public record TopicDescription(
    UUID topicId,
    String name,
    String cluster,
    TopicConfig config,
    boolean internal,
    long createdAtMs,
    List<PartitionDescription> partitions) {

  /**
   * A partition of the topic.
   *
   * @param leader the id of the leader's broker; empty while there is no leader
   * @param startOffset the first offset of the most advanced replica
   * @param endOffset the end of the most advanced replica, exclusive
   */
  public record PartitionDescription(
      int partition,
      OptionalInt leader,
      List<Integer> replicas,
      long startOffset,
      long endOffset,
      List<ReplicaDescription> replicaDetails) {}

  /**
   * A replica of a partition on a running broker.
   *
   * @param directory the directory, relative to the data directory
   */
  public record ReplicaDescription(
      int broker, String directory, long startOffset, long endOffset, long sizeBytes) {}
}
