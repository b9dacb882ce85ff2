package io.ottla.cluster.backup;

import io.ottla.cluster.backup.archive.BackupLease;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.UnsupportedArchiveException;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.storage.bucket.Bucket;
import io.ottla.storage.bucket.BucketException;
import io.ottla.storage.bucket.ObjectStore;
import io.ottla.storage.bucket.UninitializedBucketException;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the name of a cluster reserved while its backup is live, so that a server that has lost its
 * disk does not start an empty cluster in its place. Waits only briefly for the bucket, because
 * objects are kept apart by cluster id in any case. Thread-safe.
 */
public final class BackupNames {
  private static final Logger LOG = LoggerFactory.getLogger(BackupNames.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** Longer, because a timeout rejects the request, and the S3 client may still have to load. */
  private static final Duration DEFAULT_CLUSTER_TIMEOUT = Duration.ofSeconds(15);

  private static final String HAS_BACKUP = " has a backup: run 'ottla restore'";

  private BackupNames() {}

  /**
   * Rejects a name if the bucket is known to have a live backup of a cluster with that name, or if
   * it is a directory that may not be mounted.
   */
  public static void checkUnused(ObjectStore bucket, String name) {
    String detail =
        "bucket %s has a backup of cluster %s: ".formatted(bucket.location(), name)
            + "restore it with 'ottla restore %1$s', delete it with 'ottla backup delete %1$s'"
                .formatted(name)
            + ", or use another name or bucket";
    checkNoLiveBackup(
        bucket, name, ServiceError.of(ErrorCode.CLUSTER_EXISTS, detail).inField("name"));
  }

  /** Like {@link #checkUnused}, for a restore that would begin or resume a backup. */
  public static void checkRestorable(ObjectStore bucket, String name) {
    String detail =
        ("bucket %s has the backup of a running or lost cluster %s, and this restore would add a"
                + " second one of that name: set bucket to another location, delete that backup,"
                + " or use \"drill\" or \"into\"")
            .formatted(bucket.location(), name);
    checkNoLiveBackup(bucket, name, ServiceError.of(ErrorCode.CLUSTER_EXISTS, detail));
  }

  private static void checkNoLiveBackup(ObjectStore bucket, String name, ServiceError error) {
    try {
      if (start(() -> hasBackup(bucket, name::equals, RestorePoint::isLive), TIMEOUT).join()) {
        throw error.exception();
      }
    } catch (CompletionException e) {
      LOG.debug("the bucket is unavailable", e);
      checkInitialized(e);
    }
  }

  /**
   * Throws {@code NOT_READY} unless the bucket is known to have no backup at all, not even a
   * one-off copy. Its clients may still run, and an empty cluster that was created for them would
   * accept their writes and prevent the restore.
   */
  public static void checkNothingToRestore(Bucket bucket) {
    String obstacle;
    try {
      if (!start(() -> hasClusterToRestore(bucket), DEFAULT_CLUSTER_TIMEOUT).join()) {
        return;
      }
      obstacle = "bucket " + bucket.location() + HAS_BACKUP;
    } catch (CompletionException e) {
      LOG.debug("the bucket is unavailable", e);
      checkInitialized(e);
      obstacle =
          e.getCause() instanceof UnsupportedArchiveException unsupported
              ? String.valueOf(unsupported.getMessage())
              : "its bucket cannot be read, and may have a backup: run 'ottla backup status'";
    }
    String detail =
        "this server has no cluster, but "
            + obstacle
            + ", or start anew with 'ottla cluster create'";
    throw new ServiceException(ErrorCode.NOT_READY, detail);
  }

  /** Returns whether {@link #checkNothingToRestore} failed because it did find a backup. */
  public static boolean reportsBackup(ServiceError error) {
    return error.detail().contains(HAS_BACKUP);
  }

  private static void checkInitialized(CompletionException failure) {
    if (failure.getCause() instanceof UninitializedBucketException uninitialized) {
      throw new ServiceException(
          ErrorCode.NOT_READY, "no cluster can be created, because " + uninitialized.getMessage());
    }
  }

  private static boolean hasClusterToRestore(Bucket bucket)
      throws IOException, InterruptedException {
    if (!bucket.listings().tryAcquire(DEFAULT_CLUSTER_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new BucketException("earlier listings of the bucket have not ended");
    }
    try {
      return hasBackup(bucket, _ -> true, _ -> true);
    } finally {
      bucket.listings().release();
    }
  }

  private static boolean hasBackup(
      ObjectStore bucket, Predicate<String> matchesName, Predicate<RestorePoint> matchesNewest)
      throws IOException {
    for (ClusterArchive archive : ClusterArchive.list(bucket)) {
      if (matchesName.test(archive.name()) && archive.newest().filter(matchesNewest).isPresent()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Deletes the leases of a deleted cluster and writes its last restore point, unless the backup is
   * not its own.
   *
   * @param writer a writer of this process. The writers in the metadata prove nothing, because a
   *     clone has those of the original
   */
  static void release(ClusterArchive archive, UUID holderId, UUID writer, long nowMs) {
    Callable<Boolean> markDeleted =
        () -> {
          Optional<RestorePoint> own;
          do { // The last coordinator may still have had a restore point in flight.
            own = archive.newest().filter(newest -> newest.writer().equals(writer));
            if (own.isPresent()) {
              for (BackupLease lease : BackupLease.list(archive)) {
                if (lease.isOfWriter(holderId)) {
                  archive.delete(lease.key());
                }
              }
            }
          } while (own.isPresent() && !archive.commitFirst(own.get().deleted(nowMs)));
          return true;
        };
    try {
      start(markDeleted, TIMEOUT).join();
    } catch (CompletionException e) {
      LOG.warn(
          "the bucket did not record the deletion, so the name stays reserved until its backup is"
              + " deleted: cluster={} reason={}",
          archive.name(),
          String.valueOf(e.getCause()));
    }
  }

  private static CompletableFuture<Boolean> start(Callable<Boolean> task, Duration timeout) {
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    PolledTasks.run(Thread::startVirtualThread, result, task);
    return result.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS);
  }
}
