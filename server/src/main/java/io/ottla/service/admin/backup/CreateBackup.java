package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.EventRange;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.restore.BackupCopier;
import io.ottla.cluster.backup.restore.RestorePointSummary;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Count;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.state.metadata.BackupDamage;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import io.ottla.storage.bucket.Bucket;
import io.ottla.storage.bucket.BucketUrl;
import io.ottla.storage.bucket.ObjectStore;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/** Writes restore points on request. Runs on the controller. Thread-safe. */
public record CreateBackup(Deployment deployment, Backups backups) {
  /**
   * A restore point that contains everything acknowledged before it was requested.
   *
   * @param lost the events that the request has given up
   */
  public record CompletedBackup(
      String cluster, long restorePoint, Instant time, List<EventRange> lost) {
    CompletedBackup withLost(List<EventRange> ranges) {
      return new CompletedBackup(cluster, restorePoint, time, ranges);
    }
  }

  /**
   * Blocks until the configured bucket has everything that the cluster has acknowledged.
   *
   * @param takesOver whether a fenced cluster replaces the backup's current writer
   * @param acceptsLoss whether to give up the offloaded events whose only copy is damaged
   */
  public CompletedBackup backUp(String name, boolean takesOver, boolean acceptsLoss) {
    var audit =
        AuditedOperation.begin(OperationType.BACKUP_CREATE, name)
            .in(name)
            .with("take_over", takesOver)
            .with("accept_loss", Optional.of(true).filter(_ -> acceptsLoss));
    return audit.call(() -> {
      Cluster cluster = deployment.resolveCluster(Optional.of(name));
      return acceptsLoss ? acceptLoss(cluster, takesOver) : backUpNow(cluster, takesOver);
    });
  }

  /**
   * Declares what a backup would give up. The count is that of the damage which is known so far.
   */
  public Preflight preflight(String name, boolean acceptsLoss) {
    var preflight = new Preflight(name, "back up cluster " + name);
    return preflight.note(() -> {
      ClusterView view = deployment.resolveCluster(Optional.of(name)).view();
      List<BackupDamage.OffsetRange> ranges =
          view.backupDamage().objects().stream()
              .flatMap(object -> object.unavailable().stream())
              .toList();
      var count =
          new Count(
              ranges.stream().mapToLong(range -> range.nextOffset() - range.firstOffset()).sum(),
              "offloaded event");
      List<String> topics =
          ranges.stream()
              .flatMap(range -> view.topic(range.topicId()).stream())
              .map(Topic::name)
              .toList();
      return !acceptsLoss
          ? List.of()
          : List.of(
              Consequence.of(
                  Kind.DATA_DELETED,
                  "This would permanently give up all offloaded events whose objects are missing or"
                      + " corrupt."),
              Consequence.of(
                  Kind.EVENTS_DELETED, count, topics, "Known to be unavailable: %s of %s."));
    });
  }

  private CompletedBackup backUpNow(Cluster cluster, boolean takesOver) {
    return upload(cluster, archiver -> archiver.backUpNow(takesOver));
  }

  /** Only a restore point or a take-over shows that an object is not merely in another bucket. */
  private CompletedBackup acceptLoss(Cluster cluster, boolean takesOver) {
    try {
      return backUpNow(cluster, takesOver);
    } catch (ServiceException e) {
      if (e.code() != ErrorCode.DAMAGED_BACKUP
          && !(takesOver && e.code() == ErrorCode.BUCKET_UNAVAILABLE)) {
        throw e;
      }
    }
    List<EventRange> lost = cluster.backup().giveUpUnavailable();
    try {
      return backUpNow(cluster, takesOver).withLost(lost);
    } catch (ServiceException e) {
      if (lost.isEmpty()) {
        throw e;
      }
      // A repeated request would not list the events again, so the error lists them too.
      throw e.error()
          .withContext("gave up " + EventRange.describe(lost) + ", but the backup then failed")
          .exception();
    }
  }

  /** Blocks until a self-contained backup of the cluster is at the given location. */
  public CompletedBackup backUpTo(String name, BucketUrl to) {
    var audit = AuditedOperation.begin(OperationType.BACKUP_CREATE, name).in(name).with("to", to);
    return audit.call(() -> writeTo(name, to));
  }

  private CompletedBackup writeTo(String name, BucketUrl to) {
    if (to instanceof BucketUrl.Directory(Path path)
        && deployment.restorer().isDeletedBeforeRestore(path)) {
      throw ServiceException.invalid(
          "to", "the server may delete the files in " + path + "; use a directory on another disk");
    }
    Cluster cluster = deployment.resolveCluster(Optional.of(name));
    Optional<Bucket> bucket = backups.bucket();
    if (bucket.isEmpty()) {
      return upload(cluster, archiver -> archiver.backUpTo(to.toString()));
    }
    // Offloaded segments exist only in the bucket, so the backup is copied from there.
    try {
      backUpNow(cluster, false);
    } catch (ServiceException e) {
      // Damage does not prevent the restore point, and the copy reports it too.
      if (e.code() != ErrorCode.DAMAGED_BACKUP) {
        throw e;
      }
    }
    return copy(cluster, bucket.get(), to);
  }

  private CompletedBackup upload(Cluster cluster, Function<ClusterArchiver, RestorePoint> backUp) {
    ClusterArchiver archiver = cluster.backup();
    try (var _ =
        backups.track(cluster.name(), () -> BackupProgress.of(archiver.snapshotProgress()))) {
      RestorePoint point = backUp.apply(archiver);
      return new CompletedBackup(cluster.name(), point.number(), point.time(), List.of());
    }
  }

  private CompletedBackup copy(Cluster cluster, Bucket bucket, BucketUrl to) {
    ClusterArchive source = ClusterArchive.of(bucket, cluster.identity());
    var step = new AtomicReference<>(new BackupProgress("reading the backup"));
    try (ObjectStore target = to.open();
        var _ = backups.track(source.name(), step::get)) {
      RestorePointSummary copied =
          BackupCopier.copy(
              source.store(),
              target,
              Optional.of(source.directory()),
              Optional.empty(),
              (phase, done, total) -> step.set(new BackupProgress(phase, done, total)),
              cluster.backup()::reportDamage);
      return new CompletedBackup(copied.cluster(), copied.restorePoint(), copied.time(), List.of());
    }
  }
}
