package io.ottla.http.handler.metrics;

import io.ottla.cluster.backup.BackupStatus;
import io.ottla.cluster.backup.ClusterArchiver;
import io.ottla.service.admin.backup.Backups;
import io.ottla.storage.bucket.Bucket;
import java.util.Locale;
import java.util.Optional;

/**
 * Collects the metrics of backups and the bucket, without waiting for it or for another node.
 * Stateless.
 */
final class BackupMetrics {
  private BackupMetrics() {}

  /** Adds nothing if the server has no bucket. */
  static void add(Scrape scrape, Backups backups) {
    Optional<Bucket> bucket = backups.bucket();
    if (bucket.isPresent()) {
      bucket
          .get()
          .counters()
          .forEach((operation, counters) ->
              addRequests(scrape, operation.name().toLowerCase(Locale.ROOT), counters));
      backups.archivers().forEach((cluster, archiver) -> addCluster(scrape, cluster, archiver));
      backups
          .overdueErasures()
          .forEach((cluster, isOverdue) ->
              scrape.add(Metric.BACKUP_ERASURE_OVERDUE, isOverdue, cluster));
    }
  }

  private static void addRequests(Scrape scrape, String operation, Bucket.Counters counters) {
    scrape.add(Metric.BUCKET_REQUESTS, counters.requests(), operation);
    scrape.add(Metric.BUCKET_ERRORS, counters.errors(), operation);
    scrape.add(Metric.BUCKET_BYTES, counters.bytes(), operation);
  }

  private static void addCluster(Scrape scrape, String cluster, ClusterArchiver archiver) {
    scrape.set(Metric.BACKUP_BARRIER_TIME, archiver.barrierDurations(), cluster);
    BackupStatus status = archiver.status();
    if (status.state() != BackupStatus.State.DISABLED) {
      scrape.add(Metric.BACKUP_LAG, status.lagMs() / 1e3, cluster);
      if (status.state() != BackupStatus.State.UNKNOWN) {
        scrape.add(
            Metric.BACKUP_FAILING,
            status.state() == BackupStatus.State.FAILING || status.hasMaintenanceError(),
            cluster);
        scrape.add(Metric.BACKUP_FENCED, status.state() == BackupStatus.State.FENCED, cluster);
      }
      scrape.add(Metric.BACKUP_DAMAGED_OBJECTS, archiver.damage().count(), cluster);
      scrape.add(Metric.BACKUP_SCRUB_AGE, archiver.scrubAge().toSeconds(), cluster);
    }
  }
}
