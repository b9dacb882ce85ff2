package io.ottla.cluster.runtime;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.backup.archive.ClusterArchive;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.cluster.backup.restore.OwnHistory;
import io.ottla.cluster.backup.restore.RepeatedErasures;
import io.ottla.cluster.backup.restore.SelectedBackup;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.ClusterRestorer.RestoreOptions;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.BackupWriters;
import io.ottla.state.metadata.RestoreLog;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The cluster that a restore replaces, which keeps running until the restore is committed.
 * Thread-safe.
 *
 * <p>Invariant: the restore point of the undo has every change that the cluster has acknowledged.
 * It is written after all nodes with a broker have confirmed the fence, and the fence lasts until
 * the cluster is deleted or the restore has failed.
 */
record Rewind(Cluster cluster) {
  private static final Duration FLUSH_TIMEOUT = Duration.ofMinutes(1);

  /** Below the timeout of a call between nodes. */
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(1);

  /** Asks a node to confirm that it acknowledges no more changes of a cluster. */
  @JsonTypeName("confirm_fence")
  record ConfirmFence(UUID clusterId) implements PeerQueries.NodeCommand {
    /** Blocks, and throws {@code NOT_READY} if the node cannot confirm that yet. */
    PeerQueries.EmptyResponse execute(Deployment deployment) throws InterruptedException {
      // Only the persisted view keeps the fence across a restart.
      boolean isDurable =
          deployment
              .nodes()
              .map(Nodes::quorum)
              .map(
                  quorum -> quorum.awaitCurrentView() && quorum.view().restores().fences(clusterId))
              .orElse(true);
      Optional<Cluster> local = deployment.snapshot().find(clusterId);
      if (!isDurable
          || (local.isPresent() && !local.get().writeFence().awaitPassed(PROPOSAL_TIMEOUT))) {
        throw new ServiceException(
            ErrorCode.NOT_READY, "the cluster's changes could not be stopped");
      }
      return new PeerQueries.EmptyResponse();
    }
  }

  /** Throws {@code DATA_LOSS_NOT_ALLOWED} if it is already known that no undo will be possible. */
  void requireReversible(RestoreOptions options) {
    if (options.isForced()) {
      return;
    }
    if (options.from().isPresent()) {
      throw irreversible("a rewind with \"from\" starts a new backup");
    }
    if (!cluster.backup().isHealthy()) {
      throw irreversible("the cluster's backup is not active");
    }
  }

  /**
   * Backs up what the cluster has acknowledged so far, and returns the time to which another rewind
   * undoes it. Without such a time, throws {@code DATA_LOSS_NOT_ALLOWED} unless the rewind is
   * forced.
   */
  Optional<Instant> flush(RestoreOptions options) {
    Optional<RestorePoint> last = cluster.backup().flush(FLUSH_TIMEOUT);
    if (last.isEmpty() && !options.isForced()) {
      throw irreversible("the cluster's latest changes could not be backed up");
    }
    return last.filter(_ -> options.from().isEmpty())
        .map(point -> Instant.ofEpochMilli(point.timeMs()));
  }

  /**
   * Throws {@code NOT_READY} if an erasure by key has started or ended since the rewind was
   * planned.
   */
  void requireKnown(RepeatedErasures planned, RestorePoint point) {
    var current =
        RepeatedErasures.of(planned.restored(), point.guardedTimeMs(), List.of(cluster.view()));
    if (!planned.includes(current)) {
      throw new ServiceException(
          ErrorCode.NOT_READY,
          "an erasure was requested or completed during the rewind: repeat the rewind");
    }
  }

  private static ServiceException irreversible(String reason) {
    return new ServiceException(
        ErrorCode.DATA_LOSS_NOT_ALLOWED,
        reason + ", so this rewind could not be undone. To proceed anyway, add \"force\"");
  }

  /**
   * Throws {@code BACKUP_FENCED} unless the restore point is from the cluster's own history, and no
   * other server has taken over its backup.
   */
  void requireOwnBackup(SelectedBackup backup, RestoreLog restores) throws IOException {
    ClusterArchive archive = backup.chain().archive();
    Optional<UUID> writer = archive.lastIntact(archive.newestNumber()).map(RestorePoint::writer);
    if (!cluster.awaitCurrentView()) {
      throw cluster
          .staleViewError()
          .withContext("without \"take_over\", the cluster must be ready")
          .exception();
    }
    BackupWriters writers = cluster.view().backupWriters();
    if (writer.isPresent()
        && !writers.ids().contains(writer.get())
        && restores.findRewind(writer.get(), cluster.id()).isEmpty()) {
      throw new ServiceException(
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
