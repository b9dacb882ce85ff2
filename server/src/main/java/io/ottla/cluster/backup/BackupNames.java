package io.ottla.cluster.backup;

import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.Manifest;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.storage.bucket.ObjectStore;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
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

  private BackupNames() {}

  /** Returns an error if the bucket is known to have a live backup of a cluster with this name. */
  public static Optional<ServiceError> checkUnused(ObjectStore bucket, String name) {
    if (!hasLiveBackup(bucket, name::equals)) {
      return Optional.empty();
    }
    String detail =
        "bucket %s has a backup of cluster %s: ".formatted(bucket.location(), name)
            + "restore it with 'ottla restore %1$s', delete it with 'ottla backup delete %1$s'"
                .formatted(name)
            + ", or use another name or bucket";
    return Optional.of(ServiceError.of(ErrorCode.CLUSTER_EXISTS, detail).inField("name"));
  }

  /**
   * Returns an error if the bucket is known to have a live backup of any cluster. Its clients may
   * still run, and a default cluster that was created for them would accept their writes and
   * prevent the restore.
   */
  public static Optional<ServiceError> checkNothingToRestore(ObjectStore bucket) {
    if (!hasLiveBackup(bucket, _ -> true)) {
      return Optional.empty();
    }
    String detail =
        "this server has no cluster, but bucket %s has a backup: run 'ottla restore', or start anew with 'ottla cluster create'"
            .formatted(bucket.location());
    return Optional.of(ServiceError.of(ErrorCode.NOT_READY, detail));
  }

  private static boolean hasLiveBackup(ObjectStore bucket, Predicate<String> matchesName) {
    return isTrueInTime(
        () -> {
          for (ClusterArchive archive : ClusterArchive.list(bucket)) {
            if (matchesName.test(archive.name())
                && archive.newest().filter(Manifest::isLive).isPresent()) {
              return true;
            }
          }
          return false;
        });
  }

  /**
   * Writes the last manifest of a deleted cluster, unless the backup is not its own.
   *
   * @param writer a writer of this process. The writers in the metadata prove nothing, because a
   *     clone has those of the original
   */
  static void release(ClusterArchive archive, UUID writer, long nowMs) {
    Callable<Boolean> markDeleted =
        () -> {
          Optional<Manifest> own;
          do { // The last coordinator may still have had a manifest in flight.
            own = archive.newest().filter(newest -> newest.writer().equals(writer));
          } while (own.isPresent() && !archive.commitFirst(own.get().deleted(nowMs)));
          return true;
        };
    if (!isTrueInTime(markDeleted)) {
      LOG.warn(
          "the bucket did not record the deletion, so the name stays reserved until its backup is"
              + " deleted: cluster={}",
          archive.name());
    }
  }

  private static boolean isTrueInTime(Callable<Boolean> task) {
    CompletableFuture<Boolean> result = new CompletableFuture<>();
    PolledTasks.run(Thread::startVirtualThread, result, task);
    return result
        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionally(
            failure -> {
              LOG.debug("the bucket is unavailable", failure);
              return false;
            })
        .join();
  }
}
