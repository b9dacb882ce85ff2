package io.ottla.cluster.api;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.metadata.Topic;
import io.ottla.state.metadata.TopicConfig;
import io.ottla.state.partition.PartitionReader;
import io.ottla.storage.segment.BucketUnavailableException;
import java.io.IOException;
import java.util.Optional;

/** The errors that concern topics with offloaded segments. Stateless. */
public final class TieredTopics {
  private TieredTopics() {}

  /** Returns the retriable error for a failed read of offloaded events. */
  public static ServiceError toError(BucketUnavailableException failure) {
    return ServiceError.of(ErrorCode.BUCKET_UNAVAILABLE, String.valueOf(failure.getMessage()))
        .retrySoon();
  }

  /** Returns the error of a read that this node or the leader could not serve from the bucket. */
  public static Optional<ServiceError> bucketErrorOf(IOException failure) {
    return switch (failure) {
      case BucketUnavailableException local -> Optional.of(toError(local));
      case LeaderCallException remote when remote.error().code() == ErrorCode.BUCKET_UNAVAILABLE ->
          Optional.of(remote.error());
      default -> Optional.empty();
    };
  }

  /**
   * Throws {@code TOPIC_COMPACTED} if a change enables compaction for a topic with offloaded
   * segments, which may not fit on the disks. Blocks on read barriers. The compactor recalls
   * segments that this check misses, because they are offloaded concurrently or have no leader.
   */
  public static void checkCompaction(ServingCluster cluster, Topic topic, TopicConfig config) {
    if (!config.compacted() || topic.config().compacted()) {
      return;
    }
    long startNanos = System.nanoTime();
    for (int partition = 0; partition < topic.partitions(); partition++) {
      DataGroup group = cluster.dataGroup(topic, partition);
      Optional<PartitionReader> reader =
          group
              .leaderReader(startNanos)
              .or(() -> group.localReplica(_ -> true).map(LeaderReplica::reader));
      if (reader.isPresent() && reader.get().remoteEndOffset(topic.id(), partition) > 0) {
        String detail =
            ("topic %s cannot be compacted, because some of its events are offloaded to the bucket:"
                    + " delete them first, or copy the events to a compacted topic")
                .formatted(topic.name());
        throw ServiceError.of(ErrorCode.TOPIC_COMPACTED, detail)
            .inField("cleanup_policy")
            .exception();
      }
    }
  }
}
