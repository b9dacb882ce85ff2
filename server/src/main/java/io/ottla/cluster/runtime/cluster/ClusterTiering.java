package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.maintenance.Offloader;
import io.ottla.cluster.runtime.broker.BrokerSettings;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.storage.bucket.BucketSettings;
import io.ottla.storage.bucket.NoSuchObjectException;
import io.ottla.storage.segment.BucketUnavailableException;
import io.ottla.storage.segment.RemoteLogStore;
import io.ottla.storage.segment.RemoteSegment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/** Connects a cluster's logs to the bucket, for offloading and reading segments. Stateless. */
public final class ClusterTiering {
  private ClusterTiering() {}

  /**
   * Returns the store from which a cluster reads its offloaded segments, even if it offloads no
   * further ones.
   */
  static RemoteLogStore store(Cluster cluster, ClusterContext context) {
    return context
        .settings()
        .bucket()
        .map(settings -> context.segmentCache().store(source(cluster.identity(), settings)))
        .<RemoteLogStore>map(cached -> new ReportingStore(cached, cluster))
        .orElse(RemoteLogStore.NONE);
  }

  /** Tells the cluster's backup of the objects that cannot be read. */
  private record ReportingStore(RemoteLogStore store, Cluster cluster) implements RemoteLogStore {
    @Override
    public void read(RemoteSegment segment, ByteBuffer target, long positionBytes, boolean waits)
        throws BucketUnavailableException {
      store.read(segment, target, positionBytes, waits);
    }

    @Override
    public void onFailure(RemoteSegment segment) {
      cluster.backup().reportDamage(segment.key());
    }

    @Override
    public void evict(RemoteSegment segment) {
      store.evict(segment);
    }
  }

  private static RemoteLogStore.Source source(ClusterIdentity identity, BucketSettings settings) {
    ClusterArchive archive = ClusterArchive.of(settings.bucket(), identity);
    return (key, positionBytes, lengthBytes) -> {
      try {
        return archive.open(key, positionBytes, lengthBytes);
      } catch (NoSuchObjectException e) {
        throw new BucketUnavailableException.ObjectMissing(key, e);
      }
    };
  }

  /** Returns the cluster's backup, or empty if it writes none. */
  static Optional<ClusterArchive> archive(Cluster cluster, ClusterContext context) {
    return context
        .settings()
        .bucket()
        .filter(_ -> !cluster.identity().isDrill())
        .map(settings -> ClusterArchive.of(settings.bucket(), cluster.identity()));
  }

  /** Returns the unstarted task that offloads segments, or empty if the cluster has no backup. */
  static Optional<RecurringTask> newOffloadTask(Cluster cluster, ClusterContext context) {
    BucketSettings settings = context.settings().bucket().orElse(null);
    if (settings == null || cluster.identity().isDrill()) {
      return Optional.empty();
    }
    var offloader =
        new Offloader(
            cluster,
            settings.localRetention(),
            cluster.backup(),
            ClusterArchive.of(settings.bucket(), cluster.identity()),
            cluster.spaceMonitor());
    Duration interval =
        Collections.min(List.of(context.settings().retentionInterval(), settings.backupInterval()));
    return Optional.of(
        RecurringTask.onDemand(
            "offload-" + cluster.name(),
            interval,
            context.idleTracker(),
            () -> offloader.sweep(interval)));
  }

  /**
   * Closes the started clusters and throws if one has offloaded segments, but no bucket is
   * configured.
   */
  public static void requireBucket(List<Cluster> clusters, BrokerSettings settings)
      throws IOException {
    for (Cluster cluster : clusters) {
      if (settings.bucket().isEmpty() && hasRemoteSegments(cluster)) {
        clusters.forEach(Cluster::close);
        throw new IOException(
            ("cluster %s has events that are stored only in a bucket: set bucket again."
                    + " To stop offloading, set tiering.local_retention to off")
                .formatted(cluster.name()));
      }
    }
  }

  private static boolean hasRemoteSegments(Cluster cluster) {
    return cluster.localStateMachines().stream()
        .flatMap(stateMachine -> stateMachine.partitions().stream())
        .anyMatch(partition -> partition.remoteExtent().sizeBytes() > 0);
  }
}
