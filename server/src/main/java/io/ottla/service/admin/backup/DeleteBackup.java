package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.BackupStatus;
import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.cluster.backup.archive.BackupLease;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.archive.UnsupportedArchiveException;
import io.ottla.cluster.backup.restore.SelectedBackup;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Deletes a backup from the configured bucket, or the leases that keep its segments. A name is that
 * of a cluster, or {@code NAME-ID} if several backups have it. Runs on the controller. Thread-safe.
 */
public record DeleteBackup(
    Deployment deployment, Backups backups, RestoreBackup restores, InstantSource clock) {
  /**
   * Deletes a backup, unless a cluster of this deployment uses it. An interrupted deletion can be
   * repeated.
   *
   * @param consent must allow the deletion if another deployment may be using the backup
   */
  public void delete(String name, Consent consent) {
    var audit =
        AuditedOperation.begin(OperationType.BACKUP_DELETE, name)
            .with("force", !(consent instanceof Consent.Default));
    audit.run(() -> {
      try (var _ = restores.beginExclusive()) {
        deployment.confirmClusters(Optional.empty());
        delete(name, findBackup(name), consent);
      } catch (IOException e) {
        throw Backups.unavailable(e);
      }
    });
  }

  private void delete(String name, ClusterArchive archive, Consent consent) throws IOException {
    if (isInUse(archive)) {
      throw new ServiceException(
          ErrorCode.BACKUP_IN_USE,
          "cluster %s uses this backup; delete the cluster first".formatted(archive.name()));
    }
    Optional<String> risk =
        consent instanceof Consent.Force ? Optional.empty() : findOtherUse(archive);
    if (risk.isPresent() && consent instanceof Consent.Default) {
      throw new ServiceException(
          ErrorCode.BACKUP_IN_USE, risk.get() + "; use force to delete it anyway");
    }
    String message =
        "This would delete all restore points of cluster "
            + archive.name()
            + risk.map(", although "::concat).orElse("")
            + ".";
    new Preflight(Optional.empty(), "delete backup " + name)
        .with(Consequence.of(Kind.DATA_DELETED, message).needsForceIf(risk.isPresent()))
        .require(consent);
    LongAdder doneBytes = new LongAdder();
    LongAdder totalBytes = new LongAdder();
    try (var _ =
        backups.track(
            name,
            () -> new BackupProgress("deleting objects", doneBytes.sum(), totalBytes.sum()))) {
      archive.forEachPage(page -> page.forEach(object -> totalBytes.add(object.sizeBytes())));
      archive.deleteAll(doneBytes::add);
    }
  }

  private static Optional<String> findOtherUse(ClusterArchive archive) throws IOException {
    if (mayBeInUseElsewhere(archive)) {
      return Optional.of(
          "cluster %s is not known to be deleted, and may run elsewhere".formatted(archive.name()));
    }
    return BackupLease.list(archive).isEmpty() && !hasHadLease(archive)
        ? Optional.empty()
        : Optional.of(
            "this backup may have the only copy of offloaded events, which another server or a copy"
                + " of the cluster's disks would still need");
  }

  private boolean isInUse(ClusterArchive archive) {
    // The id of an offline cluster is unknown, and sometimes its name too.
    return deployment.onlineClusters().stream()
            .anyMatch(cluster -> cluster.identity().backupId().equals(archive.id()))
        || deployment.offlineClusters().stream()
            .anyMatch(cluster -> cluster.name().map(archive.name()::equals).orElse(true));
  }

  private static boolean mayBeInUseElsewhere(ClusterArchive archive) throws IOException {
    long newest = archive.newestNumber();
    try {
      return newest == 0
          || archive.intactRestorePoint(newest).map(RestorePoint::isLive).orElse(true);
    } catch (UnsupportedArchiveException e) {
      return true; // Another build may still write it.
    }
  }

  /** A copy that was not recognized shares the lease that was deleted with its cluster. */
  private static boolean hasHadLease(ClusterArchive archive) throws IOException {
    RestorePoint newest = archive.newest().orElseThrow();
    try (RestoreChain chain = RestoreChain.load(archive, newest)) {
      return newest.kind() != RestorePoint.Kind.STANDALONE
          && SelectedBackup.readMetadata(chain).backupWriters().holder().isPresent();
    } catch (DamagedArchiveException e) {
      return false; // An interrupted deletion leaves the restore point unreadable.
    }
  }

  /** Lists the leases on a backup. */
  public List<LeaseStatus> leases(String name) {
    Set<UUID> writers =
        localIds(archiver -> archiver.status().state() != BackupStatus.State.FENCED);
    try {
      return LeaseStatus.of(BackupLease.list(findBackup(name)), writers, clock.millis());
    } catch (IOException e) {
      throw Backups.unavailable(e);
    }
  }

  /**
   * Declares that a lease holder will never run again, so that the objects that only it needs may
   * be deleted. Fails while its lease is valid.
   *
   * @param holder see {@link LeaseStatus#holder}. That of a local cluster retires its fenced clones
   */
  public void retire(String name, String holder, Consent consent) {
    var audit = AuditedOperation.begin(OperationType.BACKUP_RETIRE, name).with("holder", holder);
    audit.run(() -> {
      try {
        retire(findBackup(name), holder, consent);
      } catch (IOException e) {
        throw Backups.unavailable(e);
      }
    });
  }

  private void retire(ClusterArchive archive, String holder, Consent consent) throws IOException {
    Set<UUID> localIds = localIds(_ -> true);
    List<BackupLease> named =
        BackupLease.list(archive).stream()
            .filter(lease -> lease.holder().toString().equals(holder))
            .filter(lease -> localIds.stream().noneMatch(lease::isOfWriter))
            .toList();
    if (named.isEmpty()) {
      throw new ServiceException(
          ErrorCode.BACKUP_NOT_FOUND,
          "the backup has no lease holder %s outside this deployment"
              .formatted(ServiceError.abbreviate(holder)));
    }
    long untilMs = named.stream().mapToLong(BackupLease::expiresAtMs).max().orElseThrow();
    if (clock.millis() < untilMs) {
      throw new ServiceException(
          ErrorCode.BACKUP_IN_USE,
          "holder %s may still run, because its lease lasts until %s: stop its server, or wait"
              .formatted(holder, Instant.ofEpochMilli(untilMs)));
    }
    String message =
        "The offloaded events that only this holder needs would be deleted from the bucket.";
    new Preflight(Optional.empty(), "retire lease holder " + holder)
        .with(Consequence.of(Kind.DATA_DELETED, message))
        .require(consent);
    for (BackupLease lease : named) {
      archive.delete(lease.key());
    }
  }

  private Set<UUID> localIds(Predicate<ClusterArchiver> filter) {
    return backups.archivers().values().stream()
        .filter(filter)
        .map(ClusterArchiver::holderId)
        .collect(Collectors.toSet());
  }

  private ClusterArchive findBackup(String name) throws IOException {
    List<ClusterArchive> matches =
        ClusterArchive.list(backups.requireBucket()).stream()
            .filter(archive -> archive.name().equals(name) || archive.directory().equals(name))
            .toList();
    return switch (matches.size()) {
      case 0 ->
          throw new ServiceException(
              ErrorCode.BACKUP_NOT_FOUND,
              "the bucket has no backup named " + ServiceError.abbreviate(name));
      case 1 -> matches.getFirst();
      default ->
          throw ServiceException.invalid(
              "name",
              "several backups have that name; specify one of "
                  + String.join(", ", matches.stream().map(ClusterArchive::directory).toList()));
    };
  }
}
