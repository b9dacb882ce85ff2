package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.SnapshotProgress;

/**
 * The current step of a request that writes or deletes a backup. Immutable.
 *
 * @param phase the step, in a few words
 * @param totalBytes the size of the step, or 0 if it has none
 */
public record BackupProgress(String phase, long doneBytes, long totalBytes) {
  BackupProgress(String phase) {
    this(phase, 0, 0);
  }

  static BackupProgress of(SnapshotProgress snapshots) {
    if (snapshots.remaining() == 0) {
      return new BackupProgress("writing the restore point");
    }
    return new BackupProgress(
        "uploading snapshots, " + snapshots.remaining() + " left",
        snapshots.doneBytes(),
        snapshots.totalBytes());
  }
}
