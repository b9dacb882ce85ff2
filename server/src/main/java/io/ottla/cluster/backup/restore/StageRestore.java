package io.ottla.cluster.backup.restore;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.backup.archive.DamagedArchiveException;
import io.ottla.cluster.backup.archive.RestorePoint;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.BackupWriters;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.Erasure;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Asks a node to create its broker directories for a restored cluster. The first request starts the
 * work, and each repetition returns its status. Immutable.
 *
 * @param identity the identity of the new cluster
 * @param brokers the brokers on that node
 * @param from the URL of the store, or empty for the node's bucket
 * @param archiveId the cluster's id in that store
 * @param restorePoint the number of the restore point
 * @param erasures see {@link RepeatedErasures#later}
 * @param counters the term and the id counters with which the cluster starts
 * @param writers what the cluster knows about its own backup
 * @param damagedKeys see {@link RestoreScope#damagedKeys}
 */
@JsonTypeName("stage_restore")
public record StageRestore(
    ClusterIdentity identity,
    List<Integer> brokers,
    Optional<String> from,
    UUID archiveId,
    long restorePoint,
    List<Erasure> erasures,
    RestorePoint.Counters counters,
    BackupWriters writers,
    List<String> damagedKeys)
    implements PeerQueries.NodeQuery<StageRestore.StagingStatus> {

  /** A node's progress, as defined by {@link RestoreProgress}, or its outcome. */
  public record StagingStatus(
      String phase,
      long doneBytes,
      long totalBytes,
      boolean isComplete,
      Optional<StagingFailure> failure) {
    static final StagingStatus COMPLETE = new StagingStatus("", 0, 0, true, Optional.empty());
  }

  /**
   * Why a node has given up.
   *
   * @param damagedKey the key of the object that is missing or corrupt, if that is the reason
   */
  public record StagingFailure(ErrorCode code, String detail, Optional<String> damagedKey) {
    static StagingFailure of(ServiceError error) {
      return new StagingFailure(error.code(), error.detail(), Optional.empty());
    }

    static StagingFailure of(IOException cause) {
      ServiceError error = RestoreErrors.of(cause);
      return new StagingFailure(
          error.code(),
          error.detail(),
          cause instanceof DamagedArchiveException damage
              ? Optional.of(damage.key())
              : Optional.empty());
    }
  }

  /** Asks a node to stop working for a restore, and to delete its files. */
  @JsonTypeName("cancel_restore")
  public record CancelRestore(UUID clusterId) implements PeerQueries.NodeCommand {}
}
