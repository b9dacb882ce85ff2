package io.ottla.cluster.runtime;

import io.ottla.cluster.archive.ClusterArchive;
import io.ottla.cluster.archive.RestorePoint;
import io.ottla.cluster.restore.OwnHistory;
import io.ottla.cluster.restore.RestoreRejectedException;
import io.ottla.cluster.restore.SelectedBackup;
import io.ottla.platform.result.ErrorCode;
import io.ottla.state.metadata.BackupWriters;
import io.ottla.state.metadata.RestoreLog;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;

/**
 * The cluster that a restore replaces, which keeps running until the restore is committed.
 * Thread-safe.
 */
record Rewind(Cluster cluster) {
  /**
   * Throws {@code BACKUP_FENCED} unless the restore point is from the cluster's own history, and no
   * other server has taken over its backup.
   */
  void requireOwnBackup(SelectedBackup backup, RestoreLog restores) throws IOException {
    ClusterArchive archive = backup.chain().archive();
    Optional<UUID> writer = archive.lastIntact(archive.newestNumber()).map(RestorePoint::writer);
    if (!cluster.awaitCurrentView()) {
      throw new RestoreRejectedException(
          cluster.staleViewError().withContext("without \"take_over\", the cluster must be ready"));
    }
    BackupWriters writers = cluster.view().backupWriters();
    if (writer.isPresent()
        && !writers.ids().contains(writer.get())
        && restores.findRewind(writer.get(), cluster.id()).isEmpty()) {
      throw new RestoreRejectedException(
          ErrorCode.BACKUP_FENCED,
          "another server has taken over the backup of cluster %s: fence it with \"take_over\""
              .formatted(cluster.name()));
    }
    new OwnHistory(cluster.identity(), writers).require(backup);
  }

  /**
   * Returns the id in the cluster's leases. The new cluster keeps it, so none is left to retire.
   */
  Optional<UUID> holder() {
    return cluster.view().backupWriters().holder().map(BackupWriters.LeaseHolder::id);
  }
}
