package io.ottla.cluster.runtime;

import io.ottla.platform.memory.MemoryBudget;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.state.metadata.Topic;
import java.time.Duration;

/**
 * The settings of a deployment. Immutable; checked at construction.
 *
 * @param replication the settings of the replication engine
 * @param maxGroupReplicas the number of group replicas that all clusters together may run. Each one
 *     costs threads, file descriptors and a write buffer
 * @param maxOpenFilesPerBroker the number of segment files that a broker keeps open
 * @param retentionInterval the interval at which leaders look for expired records
 * @param catalogInterval the least time between two writes of the SQL view, by which the view may
 *     lag
 * @param compactionInterval the interval at which leaders look for superseded records of compacted
 *     topics
 * @param tombstoneRetention the least time for which compaction keeps a tombstone, so that
 *     infrequent readers still see it
 * @param scrubBytesPerSecond the rate at which the scrubbers of all clusters together read, at
 *     least 1. They read all replicas repeatedly at this rate
 * @param memory the bounds for the memory that clients can make the process use
 * @param mostTopicPartitions the largest number of partitions that a topic can be given, at most
 *     {@link Topic#MAX_PARTITIONS}
 */
public record BrokerSettings(
    ReplicationSettings replication,
    int maxGroupReplicas,
    int maxOpenFilesPerBroker,
    Duration retentionInterval,
    Duration catalogInterval,
    Duration compactionInterval,
    Duration tombstoneRetention,
    long scrubBytesPerSecond,
    MemoryBudget memory,
    int mostTopicPartitions) {
  private static final Duration DEFAULT_COMPACTION_INTERVAL = Duration.ofSeconds(15);
  private static final Duration DEFAULT_TOMBSTONE_RETENTION = Duration.ofHours(24);

  /**
   * The default rate of the scrubbers: far below the speed of a disk, and a hundredth of what a
   * core can verify.
   */
  private static final long DEFAULT_SCRUB_BYTES_PER_SECOND = 4L << 20;

  private static final int USUAL_OPEN_FILES = 1_000;
  private static final int MOST_REPLICAS_PER_BROKER = 4;

  public BrokerSettings {
    if (maxGroupReplicas < 1
        || maxOpenFilesPerBroker < 1
        || scrubBytesPerSecond < 1
        || mostTopicPartitions < 1) {
      throw new IllegalArgumentException("limits must be at least 1");
    }
    if (mostTopicPartitions > Topic.MAX_PARTITIONS) {
      throw new IllegalArgumentException("no topic has " + mostTopicPartitions + " partitions");
    }
  }

  /**
   * Creates settings with the production rate of the scrubbers, and with memory bounds for the heap
   * of this process.
   */
  public BrokerSettings(
      ReplicationSettings replication,
      int maxGroupReplicas,
      int maxOpenFilesPerBroker,
      Duration retentionInterval,
      Duration catalogInterval,
      Duration compactionInterval,
      Duration tombstoneRetention) {
    this(
        replication,
        maxGroupReplicas,
        maxOpenFilesPerBroker,
        retentionInterval,
        catalogInterval,
        compactionInterval,
        tombstoneRetention,
        DEFAULT_SCRUB_BYTES_PER_SECOND,
        MemoryBudget.ofThisProcess(),
        Topic.MAX_PARTITIONS);
  }

  /** Creates settings with the production values for compaction and scrubbing. */
  public BrokerSettings(
      ReplicationSettings replication,
      int maxGroupReplicas,
      int maxOpenFilesPerBroker,
      Duration retentionInterval,
      Duration catalogInterval) {
    this(
        replication,
        maxGroupReplicas,
        maxOpenFilesPerBroker,
        retentionInterval,
        catalogInterval,
        DEFAULT_COMPACTION_INTERVAL,
        DEFAULT_TOMBSTONE_RETENTION);
  }

  /** Returns the production settings, with memory bounds for the heap of this process. */
  public static BrokerSettings production() {
    return production(MemoryBudget.ofThisProcess(), Integer.MAX_VALUE, USUAL_OPEN_FILES);
  }

  /**
   * Returns the production settings for this memory and the available file descriptors.
   *
   * @param mostGroupReplicas the number of group replicas for which there are file descriptors
   */
  public static BrokerSettings production(
      MemoryBudget memory, int mostGroupReplicas, int maxOpenFilesPerBroker) {
    return new BrokerSettings(
            ReplicationSettings.production(),
            Math.min(MOST_REPLICAS_PER_BROKER * memory.brokers(), mostGroupReplicas),
            maxOpenFilesPerBroker,
            Duration.ofSeconds(5),
            Duration.ofMillis(300))
        .with(memory);
  }

  /** Returns these settings with other bounds for memory. */
  public BrokerSettings with(MemoryBudget other) {
    return new BrokerSettings(
        replication,
        maxGroupReplicas,
        maxOpenFilesPerBroker,
        retentionInterval,
        catalogInterval,
        compactionInterval,
        tombstoneRetention,
        scrubBytesPerSecond,
        other,
        mostTopicPartitions);
  }

  /** Returns these settings with another rate of the scrubbers. */
  public BrokerSettings withScrubRate(long bytesPerSecond) {
    return new BrokerSettings(
        replication,
        maxGroupReplicas,
        maxOpenFilesPerBroker,
        retentionInterval,
        catalogInterval,
        compactionInterval,
        tombstoneRetention,
        bytesPerSecond,
        memory,
        mostTopicPartitions);
  }

  /** Returns these settings with another bound for the partitions of a topic. */
  public BrokerSettings withMostTopicPartitions(int most) {
    return new BrokerSettings(
        replication,
        maxGroupReplicas,
        maxOpenFilesPerBroker,
        retentionInterval,
        catalogInterval,
        compactionInterval,
        tombstoneRetention,
        scrubBytesPerSecond,
        memory,
        most);
  }
}
