package io.ottla.storage.bucket;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * A server's bucket, and the settings of backup and tiered storage. Thread-safe.
 *
 * @param backupInterval the time between the restore points of a cluster that is being written to
 * @param backupRetention how long restore points are kept
 * @param localRetention how long closed segments stay on the brokers' disks, unless their topic
 *     says otherwise; empty if only the topics that ask for it are offloaded
 * @param cacheBytes the size of the disk cache for offloaded segments, per process
 * @param scrubInterval the time from the end of one scrub of the bucket to the start of the next
 */
public record BucketSettings(
    Bucket bucket,
    Duration backupInterval,
    Duration backupRetention,
    Optional<Duration> localRetention,
    long cacheBytes,
    Duration scrubInterval) {
  private static final Duration MAX_COLLECTION_PERIOD = Duration.ofDays(1);

  /**
   * Returns the time between garbage collections, and between the snapshots of a group that
   * changes.
   */
  public Duration collectionPeriod() {
    return Collections.min(List.of(MAX_COLLECTION_PERIOD, backupRetention));
  }

  /** Returns for how long a healthy backup may keep an event that has left the brokers' disks. */
  public Duration erasureDelay() {
    return backupRetention.plus(collectionPeriod().multipliedBy(2));
  }
}
