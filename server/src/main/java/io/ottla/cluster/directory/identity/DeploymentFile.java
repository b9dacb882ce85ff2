package io.ottla.cluster.directory.identity;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * The content of {@code deployment.json}. Immutable.
 *
 * @param version the format version of this file
 * @param format the format version of all data in the data directories, checked before anything is
 *     modified
 * @param deploymentId the deployment id, identical in all its data directories
 * @param revision incremented by each write; the copy with the highest revision is authoritative
 * @param nextClusterNumber the number for the next cluster; numbers are never reused
 * @param logDirectories the distinct log directories of the clusters
 */
record DeploymentFile(
    @JsonProperty("version") int version,
    @JsonProperty("format") int format,
    @JsonProperty("deployment_id") UUID deploymentId,
    @JsonProperty("revision") long revision,
    @JsonProperty("next_cluster_number") int nextClusterNumber,
    @JsonProperty("log_directories") List<String> logDirectories) {
  /**
   * The data format that this build writes. Increment it whenever older builds must not open the
   * data.
   */
  static final int FORMAT = 2;

  DeploymentFile {
    Objects.requireNonNull(deploymentId, "deploymentId");
    logDirectories = logDirectories.stream().distinct().toList();
  }

  DeploymentFile nextRevision(int nextNumber, List<String> directories) {

    return new DeploymentFile(
        ChecksummedJson.VERSION, FORMAT, deploymentId, revision + 1, nextNumber, directories);
  }

  /** Returns the initial file of a new deployment, with a random id. */
  static DeploymentFile initial() {
    return new DeploymentFile(ChecksummedJson.VERSION, FORMAT, UUID.randomUUID(), 0, 0, List.of());
  }
}
