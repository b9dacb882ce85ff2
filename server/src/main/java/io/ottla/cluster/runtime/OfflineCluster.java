package io.ottla.cluster.runtime;

import java.util.Optional;

/**
 * A cluster that lies in the data directories but is not served. Its files are not changed.
 * Immutable.
 *
 * @param name the name, if it is known
 * @param reason a clause that names the problem and a possible remedy
 */
public record OfflineCluster(
    String logDirectory, Optional<String> name, NotServedState state, String reason) {
  /** The reason why a cluster is not served. */
  public enum NotServedState {
    /**
     * The cluster's own files contradict each other or are incomplete, so the deployment is not
     * ready.
     */
    DAMAGED,
    /** The removal of a deleted or half-created cluster has failed halfway; it can be continued. */
    DELETING,
    /** The deployment does not list the cluster, which may be a backup. */
    UNLISTED
  }

  /** Returns the name, or the log directory if the name is not known. */
  String displayName() {
    return name.orElse(logDirectory);
  }

  boolean isCalled(String wanted) {
    return displayName().equals(wanted);
  }
}
