package io.ottla.cluster.backup;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.time.Instant;
import java.util.Optional;

/**
 * The state of a cluster's continuous backup. Immutable.
 *
 * @param restorePoint the number of the cluster's newest restore point, or 0 if none is known
 * @param restorePointTimeMs its time in epoch milliseconds, or 0
 * @param lagMs the time since a round last found everything to be backed up, or since the server
 *     started; 0 if the latest round did
 * @param error why the latest round, snapshot or garbage collection failed
 */
public record BackupStatus(
    State state, long restorePoint, long restorePointTimeMs, long lagMs, Optional<String> error) {

  /** The start of an {@code error} of the garbage collection. */
  public static final String COLLECTION_FAILED = "garbage collection failed: ";

  /** Whether restore points are being written. */
  public enum State {
    /** There is no bucket, or the cluster is a drill. */
    @JsonProperty("disabled")
    DISABLED,
    /** The next restore point waits for snapshots. */
    @JsonProperty("starting")
    STARTING,
    @JsonProperty("active")
    ACTIVE,
    /** The latest round failed, and is being retried. */
    @JsonProperty("failing")
    FAILING,
    /** The backup in the bucket is not this cluster's to continue. An operator must act. */
    @JsonProperty("fenced")
    FENCED,
    /** This node has not heard from a coordinator for a while. The lag is an upper bound. */
    @JsonProperty("unknown")
    UNKNOWN
  }

  static BackupStatus of(State state) {
    return new BackupStatus(state, 0, 0, 0, Optional.empty());
  }

  /** Returns the time of the newest restore point, if one is known. */
  public Optional<Instant> restorePointTime() {
    return restorePoint == 0
        ? Optional.empty()
        : Optional.of(Instant.ofEpochMilli(restorePointTimeMs));
  }

  /** Returns whether restore points are written, but a snapshot or a garbage collection failed. */
  public boolean hasMaintenanceError() {
    return state == State.ACTIVE && error.isPresent();
  }

  BackupStatus with(State newState, Optional<String> newError) {
    return new BackupStatus(newState, restorePoint, restorePointTimeMs, lagMs, newError);
  }

  BackupStatus withLagMs(long newLagMs) {
    return new BackupStatus(state, restorePoint, restorePointTimeMs, newLagMs, error);
  }
}
