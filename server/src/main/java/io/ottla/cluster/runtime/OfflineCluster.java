package io.ottla.cluster.runtime;

import java.util.Optional;

/**
 * A cluster that exists in the data directories but is not served. Its files are left untouched.
 * Immutable.
 *
 * @param name the cluster name, if known
 * @param reason a message that describes the problem and a possible remedy
 */
public record OfflineCluster(
    String logDirectory, Optional<String> name, OfflineState state, String reason) {
  /** The reason why a cluster is offline. */
  public enum OfflineState {
    /**
     * The cluster-level files are inconsistent or incomplete. The deployment is reported as not
     * ready.
     */
    DAMAGED,
    /** The removal of a deleted or partially created cluster failed, and can be retried. */
    DELETING,
    /** The deployment does not list the cluster, which may be a backup. */
    UNLISTED
  }
}
