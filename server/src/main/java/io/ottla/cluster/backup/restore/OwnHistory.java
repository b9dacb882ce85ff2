package io.ottla.cluster.backup.restore;

import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.RestoreChain;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.BackupWriters;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.util.Optional;

/**
 * Tells the restore points of a cluster from those that another server has added to its backup.
 * Immutable.
 *
 * <p>The cluster knows the writers of its restore points from {@link
 * BackupWriters#knownRestorePoint} on. An earlier restore point is its own if the cluster in it is
 * this one, one that it descends from, or one that its rewinds have replaced.
 *
 * @param writers must have been read after the backup was selected
 */
public record OwnHistory(ClusterIdentity identity, BackupWriters writers) {
  /**
   * Runs an operation on the newest restore point that the cluster has written.
   *
   * @param newest the newest restore point of its backup
   */
  public <T> T useNewest(SelectedBackup newest, SelectedBackup.Operation<T> operation)
      throws IOException {
    long number =
        newest
            .chain()
            .archive()
            .findLast(newest.newest(), this::mayBeOwn)
            .orElseThrow(() -> rejection(Optional.empty()))
            .number();
    return newest.useOther(number, operation);
  }

  /** Throws {@code BACKUP_FENCED}, and names an earlier one, unless a restore point is its own. */
  public void require(SelectedBackup backup) throws IOException {
    // A restored cluster does not know the last restore points of its predecessor until it writes.
    boolean isKnown = mayBeOwn(backup.chain().restorePoint()) || mayBeOwn(backup.newest());
    if (!isKnown || !hasOwnCluster(backup.chain())) {
      throw rejection(findBefore(backup));
    }
  }

  private boolean mayBeOwn(RestorePoint restorePoint) {
    return restorePoint.number() <= writers.knownRestorePoint()
        || writers.ids().contains(restorePoint.writer());
  }

  private boolean hasOwnCluster(RestoreChain chain) throws IOException {
    return SelectedBackup.readMetadata(chain)
        .identity()
        .map(other -> identity.ownPeriods().containsAll(other.backupPeriods()))
        .orElse(true);
  }

  /** Finds an own restore point that another server's follows, by binary search. */
  private Optional<RestorePoint> findBefore(SelectedBackup foreign) throws IOException {
    ClusterArchive archive = foreign.chain().archive();
    long number = foreign.chain().restorePoint().number();
    return archive.findLast(
        foreign.newest(), point -> point.number() < number && isOwnCut(archive, point));
  }

  private boolean isOwnCut(ClusterArchive archive, RestorePoint restorePoint) throws IOException {
    if (restorePoint.kind() != RestorePoint.Kind.CONTINUOUS || !mayBeOwn(restorePoint)) {
      return false;
    }
    try (RestoreChain chain =
        RestoreChain.load(archive, archive.restorePoint(restorePoint.number()))) {
      return hasOwnCluster(chain);
    }
  }

  private ServiceException rejection(Optional<RestorePoint> earlier) {
    return new ServiceException(
        ErrorCode.BACKUP_FENCED,
        "the restore point is not from the history of cluster %s, but from another server's: "
                .formatted(identity.name())
            + earlier.map(own -> "select an own one with \"at\" " + own.time() + ", or ").orElse("")
            + "restore it to another cluster with \"into\"");
  }
}
