package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.BackupStatus;
import io.ottla.cluster.backup.archive.BackupLease;
import io.ottla.service.admin.backup.BackupListing.Entry;
import io.ottla.storage.bucket.BucketSettings;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Decides whether a backup keeps deleted events beyond their deadline. Immutable.
 *
 * <p>A restore point has every event that was deleted after its time. Garbage collection keeps the
 * oldest one younger than the {@code delay}, even for an idle cluster. An older one therefore shows
 * a missed deadline, whatever the cause. Only a lease, or a garbage collection that cannot delete,
 * keeps events that no restore point has.
 *
 * @param delay the {@link BucketSettings#erasureDelay} of this server
 * @param now the wall-clock time
 */
record BucketErasure(Duration delay, Instant now) {
  /** Returns the cause and its remedy, or empty if the backup is not known to miss the deadline. */
  Optional<String> findWarning(Entry backup) {
    return switch (backup.state()) {
      case STARTING, ACTIVE, FAILING, UNKNOWN, DAMAGED ->
          describeLeases(backup)
              .or(() -> describeFailedCollection(backup))
              .or(() -> describeLateCollection(backup));
      case FENCED -> describeLateCollection(backup);
      case DELETED, STANDALONE -> describeAbandoned(backup, backup.oldestRestorePoint());
      // While another deployment adds restore points, its own retention applies.
      case DETACHED -> describeAbandoned(backup, backup.newestRestorePoint());
      case DRILL, INCOMPLETE, UNSUPPORTED -> Optional.empty();
    };
  }

  /** A lease never ends by itself, so it is reported before the deadline has passed. */
  private static Optional<String> describeLeases(Entry backup) {
    List<UUID> holders = backup.otherLeases().stream().map(BackupLease::holder).distinct().toList();
    if (holders.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        ("deleted events stay in the segments of the previous lease holders %s. Once a holder is"
                + " gone for good, run: ottla backup retire %s HOLDER")
            .formatted(holders, uniqueName(backup)));
  }

  private static Optional<String> describeFailedCollection(Entry backup) {
    return backup
        .error()
        .filter(error -> error.startsWith(BackupStatus.COLLECTION_FAILED))
        .map(_ -> "deleted events stay in the bucket until its garbage collection works again");
  }

  /** If the bucket is unreachable, only the newest restore point is known. */
  private Optional<String> describeLateCollection(Entry backup) {
    return describeAge(backup.oldestRestorePoint().or(backup::newestRestorePoint))
        .map(age -> age + ". It expires once the backup has worked again for backup.retention");
  }

  private Optional<String> describeAbandoned(Entry backup, Optional<Instant> restorePoint) {
    return describeAge(restorePoint)
        .map(age ->
            "%s. This backup does not expire. If it is no longer needed, run: ottla backup delete %s"
                .formatted(age, uniqueName(backup)));
  }

  private Optional<String> describeAge(Optional<Instant> restorePoint) {
    return restorePoint
        .filter(time -> time.plus(delay).isBefore(now))
        .map(
            time -> "the restore point of " + time + " keeps deleted events beyond their deadline");
  }

  private static String uniqueName(Entry backup) {
    return backup.name() + "-" + backup.id();
  }
}
