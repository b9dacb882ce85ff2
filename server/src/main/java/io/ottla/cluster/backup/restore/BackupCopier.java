package io.ottla.cluster.backup.restore;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.archive.EventRange;
import io.ottla.cluster.backup.archive.ObjectKeys;
import io.ottla.cluster.backup.archive.ObjectRef;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.platform.concurrent.ParallelIo;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.storage.bucket.Bucket;
import io.ottla.storage.bucket.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Copies one restore point to another store, as an independent backup. Needs no server. Stateless.
 *
 * <p>Invariant: the restore point is written last, so an interrupted copy adds no restore point.
 * The next copy reads the objects that have arrived, and skips those that are intact.
 */
public final class BackupCopier {
  private static final int PARALLEL_COPIES = 4;

  private BackupCopier() {}

  /**
   * Copies a restore point, including its offloaded segments, and checks the hash of each object
   * that it copies. The target may already have earlier copies. See {@link SelectedBackup#use} for
   * {@code cluster} and {@code at}.
   *
   * <p>A damaged segment is copied as it is. The copy then gets its restore point, but the call
   * fails with {@code DAMAGED_BACKUP}.
   *
   * @param onDamaged receives the key of each damaged object, on several threads
   */
  public static RestorePointSummary copy(
      ObjectStore from,
      ObjectStore to,
      Optional<String> cluster,
      Optional<Instant> at,
      RestoreProgress progress,
      Consumer<String> onDamaged) {
    return SelectedBackup.use(
        from,
        cluster,
        at,
        backup -> {
          ClusterArchive source = backup.chain().archive();
          Bucket bucket = new Bucket(to);
          bucket.probe();
          ClusterArchive target = new ClusterArchive(bucket, source.name(), source.id());
          Optional<RestorePoint> newest = target.newest().map(RestorePoint::withoutWal);
          if (newest.isPresent()) {
            requireEarlierCopy(target, newest.get(), backup.chain().restorePoint());
          }
          var copied =
              new ProgressCounter(progress, "copying objects", backup.summary().sizeBytes());
          copied.add(0);
          Set<String> damagedKeys = ConcurrentHashMap.newKeySet();
          ParallelIo.forEach(
              backup.objects(),
              PARALLEL_COPIES,
              object -> {
                if (!copyObject(source, target, object, onDamaged)) {
                  damagedKeys.add(object.key());
                }
                copied.add(object.sizeBytes());
              });
          copied.finish();
          RestorePoint restorePoint =
              backup.chain().standaloneRestorePoint(newest, backup.newest().counters());
          boolean isRepeated =
              newest.isPresent()
                  && newest.get().timeMs() == restorePoint.timeMs()
                  && newest.get().groups().equals(restorePoint.groups());
          if (!isRepeated && !target.commitFirst(restorePoint)) {
            throw new ServiceException(
                ErrorCode.BACKUP_RUNNING,
                "another process has written to " + to.location() + " during the copy");
          }
          if (!damagedKeys.isEmpty()) {
            throw incomplete(target, damagedKeys.size(), progress);
          }
          return backup.summary();
        });
  }

  /** Returns false for a damaged segment, of which a restore can still use the intact batches. */
  private static boolean copyObject(
      ClusterArchive source, ClusterArchive target, ObjectRef object, Consumer<String> onDamaged)
      throws IOException {
    try {
      source.copyTo(target, object);
      return true;
    } catch (DamagedArchiveException e) {
      onDamaged.accept(object.key());
      if (!ObjectKeys.isSegment(object.key())) {
        throw e;
      }
      source.copyUnverifiedTo(target, object.key());
      return false;
    }
  }

  /** Reads the copy as a restore would, to list the events that it lacks. */
  private static ServiceException incomplete(
      ClusterArchive copy, int damagedCount, RestoreProgress progress) {
    String lost =
        ServiceResult.of(() ->
                SelectedBackup.use(
                    copy.store(),
                    Optional.of(copy.directory()),
                    Optional.empty(),
                    backup -> backup.findDamage(RestoreScope.ALL, progress).lost()))
            .toOptional()
            .filter(ranges -> !ranges.isEmpty())
            .map(ranges -> "It lacks " + EventRange.describe(ranges) + ". ")
            .orElse("");
    return new ServiceException(
        ErrorCode.DAMAGED_BACKUP,
        "the copy in %s is written, but incomplete (damaged objects: %s). %sRestore it with --accept-loss"
            .formatted(copy.store().location(), damagedCount, lost));
  }

  /**
   * A copy must neither fence a server nor break the order of times, which selects restore points.
   */
  private static void requireEarlierCopy(
      ClusterArchive target, RestorePoint newest, RestorePoint copied) {
    if (newest.kind() != RestorePoint.Kind.STANDALONE || newest.timeMs() > copied.timeMs()) {
      throw ServiceException.invalid(
          "to",
          "%s has a %s backup of cluster %s: copy to another location"
              .formatted(
                  target.store().location(),
                  newest.kind() == RestorePoint.Kind.STANDALONE ? "later" : "continuous",
                  target.name()));
    }
  }
}
