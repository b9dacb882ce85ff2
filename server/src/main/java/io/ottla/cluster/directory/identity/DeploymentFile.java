package io.ottla.cluster.directory.identity;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.TopicClaims;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * The content of {@code deployment.json}. Immutable.
 *
 * @param version the format version of this file
 * @param featureLevel the {@link FeatureLevel} of the data, checked before anything is modified. In
 *     a multi-node deployment, a copy of the replicated level
 * @param deploymentId the deployment id, identical in all its data directories
 * @param revision incremented by each write; the copy with the highest revision is authoritative
 * @param nextClusterNumber the number for the next cluster; numbers are never reused
 * @param logDirectories the distinct log directories of the clusters
 * @param topicClaims what topic names mean; unused in a multi-node deployment
 * @param restores the latest restores; unused in a multi-node deployment
 * @param restoredCluster the cluster that a restore has committed, until it is installed
 */
record DeploymentFile(
    @JsonProperty("version") int version,
    @JsonProperty("feature_level") int featureLevel,
    @JsonProperty("deployment_id") UUID deploymentId,
    @JsonProperty("revision") long revision,
    @JsonProperty("next_cluster_number") int nextClusterNumber,
    @JsonProperty("log_directories") List<String> logDirectories,
    @JsonProperty("topic_claims") TopicClaims topicClaims,
    @JsonProperty("restores") RestoreLog restores,
    @JsonProperty("restored_cluster") Optional<ClusterFile> restoredCluster) {

  DeploymentFile {
    Objects.requireNonNull(deploymentId, "deploymentId");
    logDirectories = logDirectories.stream().distinct().toList();
  }

  DeploymentFile nextRevision(int nextNumber, List<String> directories) {

    return new DeploymentFile(
        FormatVersion.CURRENT,
        featureLevel,
        deploymentId,
        revision + 1,
        nextNumber,
        directories,
        topicClaims,
        restores,
        restoredCluster);
  }

  DeploymentFile withFeatureLevel(int level) {
    return new DeploymentFile(
        version,
        level,
        deploymentId,
        revision + 1,
        nextClusterNumber,
        logDirectories,
        topicClaims,
        restores,
        restoredCluster);
  }

  DeploymentFile withTopicClaims(TopicClaims claims) {
    return new DeploymentFile(
        version,
        featureLevel,
        deploymentId,
        revision + 1,
        nextClusterNumber,
        logDirectories,
        claims,
        restores,
        restoredCluster);
  }

  DeploymentFile withRestores(RestoreLog log, Optional<ClusterFile> cluster) {
    return new DeploymentFile(
        version,
        featureLevel,
        deploymentId,
        revision + 1,
        nextClusterNumber,
        logDirectories,
        topicClaims,
        log,
        cluster);
  }

  /** Returns the initial file of a new deployment, with a random id. */
  static DeploymentFile initial() {
    return new DeploymentFile(
        FormatVersion.CURRENT,
        FeatureLevel.LATEST,
        UUID.randomUUID(),
        0,
        0,
        List.of(),
        TopicClaims.NONE,
        RestoreLog.EMPTY,
        Optional.empty());
  }
}
