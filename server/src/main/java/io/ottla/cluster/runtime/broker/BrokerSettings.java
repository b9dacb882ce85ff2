package io.ottla.cluster.runtime.broker;

import io.ottla.platform.memory.MemoryBudget;
import io.ottla.replication.api.ErasureDeadline;
import io.ottla.replication.api.ReplicationSettings;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.bucket.BucketSettings;
import java.time.Duration;
import java.util.Optional;

/**
 * The broker settings of a deployment. Immutable; validated at construction.
 *
 * @param replication the Raft replication settings
 * @param maxGroupReplicas maximum number of Raft group replicas across all clusters. Each one uses
 *     threads, file descriptors and a write buffer
 * @param maxOpenFilesPerBroker maximum number of segment files that a broker keeps open
 * @param retentionInterval how often leaders check for expired records
 * @param catalogInterval minimum time between writes of the SQL catalog, which may lag by this much
 * @param compactionInterval how often leaders check compacted topics for superseded records
 * @param tombstoneRetention minimum time that compaction retains a tombstone, so that slow
 *     consumers still see it. A topic may override it
 * @param scrubBytesPerSecond combined read rate of the scrubbers of all clusters, which cycle
 *     through all replicas; at least 1
 * @param memory limits on the memory that is used on behalf of clients
 * @param maxTopicPartitions maximum number of partitions per topic; at most {@link
 *     Topic#MAX_PARTITIONS}
 * @param bucket the object store for backups and tiered storage; empty if none is configured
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
    int maxTopicPartitions,
    Optional<BucketSettings> bucket) {
  private static final Duration DEFAULT_COMPACTION_INTERVAL = Duration.ofSeconds(15);
  private static final Duration DEFAULT_TOMBSTONE_RETENTION = Duration.ofHours(24);

  /** Far below disk throughput, and about 1% of what one core can verify. */
  private static final long DEFAULT_SCRUB_BYTES_PER_SECOND = 4L << 20;

  /** Budget per broker: one replica of the metadata group and of each of three data groups. */
  private static final int MAX_REPLICAS_PER_BROKER = 4;

  public BrokerSettings {
    if (maxGroupReplicas < 1
        || maxOpenFilesPerBroker < 1
        || scrubBytesPerSecond < 1
        || maxTopicPartitions < 1) {
      throw new IllegalArgumentException("limits must be at least 1");
    }
    if (maxTopicPartitions > Topic.MAX_PARTITIONS) {
      throw new IllegalArgumentException(
          "the limit of partitions per topic is too high: " + maxTopicPartitions);
    }
  }

  /** Creates settings with the default scrub rate, and memory limits derived from the heap size. */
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
        Topic.MAX_PARTITIONS,
        Optional.empty());
  }

  /** Creates settings with the defaults for compaction and scrubbing. */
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

  /**
   * Returns the production settings for the given memory and file descriptor limits.
   *
   * @param maxGroupReplicas the number of group replicas that the file descriptor limit allows
   */
  public static BrokerSettings production(
      MemoryBudget memory, int maxGroupReplicas, int maxOpenFilesPerBroker) {
    return new BrokerSettings(
            ReplicationSettings.production(),
            Math.min(MAX_REPLICAS_PER_BROKER * memory.maxBrokers(), maxGroupReplicas),
            maxOpenFilesPerBroker,
            Duration.ofSeconds(5),
            Duration.ofMillis(300))
        .withMemory(memory);
  }

  /** Returns a copy with the given memory limits. */
  public BrokerSettings withMemory(MemoryBudget newMemory) {
    return new BrokerSettings(
        replication,
        maxGroupReplicas,
        maxOpenFilesPerBroker,
        retentionInterval,
        catalogInterval,
        compactionInterval,
        tombstoneRetention,
        scrubBytesPerSecond,
        newMemory,
        maxTopicPartitions,
        bucket);
  }

  /** Returns a copy with the given erasure deadline, and with intervals short enough to meet it. */
  public BrokerSettings withErasureDeadline(Duration duration) {
    ErasureDeadline deadline = new ErasureDeadline(duration);
    Duration maxInterval = deadline.checkInterval();
    return new BrokerSettings(
        replication.withErasureDeadline(deadline),
        maxGroupReplicas,
        maxOpenFilesPerBroker,
        retentionInterval,
        catalogInterval,
        compactionInterval.compareTo(maxInterval) < 0 ? compactionInterval : maxInterval,
        tombstoneRetention,
        scrubBytesPerSecond,
        memory,
        maxTopicPartitions,
        bucket);
  }

  /** Returns a copy with the given maximum number of partitions per topic. */
  public BrokerSettings withMaxTopicPartitions(int maxPartitions) {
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
        maxPartitions,
        bucket);
  }

  /** Returns a copy with the given bucket, which the caller must close after the deployment. */
  public BrokerSettings withBucket(BucketSettings newBucket) {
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
        maxTopicPartitions,
        Optional.of(newBucket));
  }
}
