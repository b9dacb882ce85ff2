package io.ottla.service.admin;

import io.ottla.state.metadata.BackupDamage;
import io.ottla.state.metadata.TopicConfig;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;

/**
 * The user-facing description of a topic. Immutable.
 *
 * @param minIdWindowMs the setting, whose default depends on the feature level
 * @param queues the sorted names of the queues and webhooks that consume the topic and that the
 *     principal may describe
 */
public record TopicDescription(
    UUID topicId,
    String name,
    String cluster,
    TopicConfig config,
    long minIdWindowMs,
    boolean internal,
    long createdAtMs,
    List<String> queues,
    List<PartitionDescription> partitions) {

  /** Returns the disk space of the event ids, counting the largest replica of each partition. */
  public long idBytes() {
    return partitions.stream()
        .mapToLong(partition ->
            partition.replicaDetails().stream()
                .mapToLong(ReplicaDescription::idBytes)
                .max()
                .orElse(0))
        .sum();
  }

  /**
   * A partition of the topic.
   *
   * @param leader the leader's broker id; empty while there is no leader
   * @param startOffset the highest log start offset among the running replicas
   * @param endOffset the highest log end offset (exclusive) among the running replicas
   * @param lastStableOffset the highest last stable offset among the running replicas
   * @param unavailable the offloaded events whose object is known to be damaged
   */
  public record PartitionDescription(
      int partition,
      OptionalInt leader,
      List<Integer> replicas,
      long startOffset,
      long endOffset,
      long lastStableOffset,
      List<ReplicaDescription> replicaDetails,
      List<ReplicaState> replicaStates,
      List<BackupDamage.OffsetRange> unavailable) {}

  /**
   * A replica of a partition on a running broker.
   *
   * @param directory the directory, relative to the data directory
   * @param localBytes the part of {@code sizeBytes} that is on the broker's disk
   * @param remoteBytes the part that is only in the bucket
   * @param idBytes the disk space of its event ids, which is not part of {@code sizeBytes}
   */
  public record ReplicaDescription(
      int broker,
      String directory,
      long startOffset,
      long endOffset,
      long sizeBytes,
      long localBytes,
      long remoteBytes,
      long idBytes) {}
}
