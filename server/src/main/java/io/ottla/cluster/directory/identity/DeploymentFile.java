package io.ottla.cluster.directory.identity;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * The content of {@code deployment.json}. Immutable.
 *
 * @param version the version of the file format
 * @param format the format of everything below the data directories, which is checked before
 *     anything is changed
 * @param deploymentId the deployment's id, the same in all its data directories
 * @param revision a number that grows with each write. Of two copies, the one with the higher
 *     revision is valid.
 * @param nextClusterNumber the number of the next cluster; numbers are never reused
 * @param logDirectories the log directories of the clusters, each once
 */
record DeploymentFile(
    @JsonProperty("version") int version,
    @JsonProperty("format") int format,
    @JsonProperty("deployment_id") UUID deploymentId,
    @JsonProperty("revision") long revision,
    @JsonProperty("next_cluster_number") int nextClusterNumber,
    @JsonProperty("log_directories") List<String> logDirectories) {
  /**
   * The format that this build writes. It is raised whenever an older build must not open files of
   * a newer one.
   */
  static final int FORMAT = 2;

  DeploymentFile {
    Objects.requireNonNull(deploymentId, "deploymentId");
    logDirectories = logDirectories.stream().distinct().toList();
  }

  DeploymentFile next(int number, List<String> directories) {

    return new DeploymentFile(
        ChecksummedJson.VERSION, FORMAT, deploymentId, revision + 1, number, directories);
  }

  /** Returns the first file of a new deployment. */
  static DeploymentFile fresh() {
    return new DeploymentFile(ChecksummedJson.VERSION, FORMAT, UUID.randomUUID(), 0, 0, List.of());
  }
}
