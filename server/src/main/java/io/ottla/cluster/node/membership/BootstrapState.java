package io.ottla.cluster.node.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.node.membership.DeploymentView.ClusterEntry;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.platform.disk.Disk;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.TopicClaims;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The initial state of the controller quorum, for a deployment that was bootstrapped with existing
 * clusters. Every node stores an identical copy. Immutable.
 *
 * <p>The deployment id is the digest of this file, so a node can detect a missing or different
 * file. Its quorum replica is then treated as lost and rebuilt from the others.
 *
 * @param nonce a random value that makes the deployment id unique
 */
record BootstrapState(
    @JsonProperty("nonce") UUID nonce, @JsonProperty("view") DeploymentView view) {
  private static final String FILE_NAME = ".bootstrap-state";

  /**
   * The UUID version of digest-based ids. Deployments bootstrapped without clusters have random
   * ids.
   */
  private static final int DIGEST_UUID_VERSION = 3;

  static Path path(Path dataDirectory) {
    return dataDirectory.resolve(FILE_NAME);
  }

  /**
   * Creates the initial state for clusters that already exist on all nodes.
   *
   * @param tokens the content of the token file
   */
  static BootstrapState create(
      List<ClusterIdentity> clusters,
      int nextClusterNumber,
      int nodeCount,
      String tokens,
      TopicClaims topicClaims) {
    List<Integer> nodeIds = IntStream.rangeClosed(1, nodeCount).boxed().toList();
    List<ClusterEntry> entries =
        clusters.stream()
            .map(identity -> new ClusterEntry(identity, nodeIds, OptionalInt.empty()))
            .toList();
    return new BootstrapState(
        UUID.randomUUID(),
        new DeploymentView(
            -1,
            nextClusterNumber,
            entries,
            List.of(),
            List.of(),
            tokens,
            Topology.INITIAL,
            QuorumHistory.INITIAL,
            topicClaims,
            RestoreLog.EMPTY));
  }

  /**
   * Returns a copy with the feature level of the migrating server, so that a migration keeps it.
   */
  BootstrapState withFeatureLevel(int level) {
    var command = new TopologyCommand.RaiseFeatureLevel(level);
    return new BootstrapState(
        nonce, view.withTopology(view.topology().apply(command, view.appliedIndex())));
  }

  /** Durably writes the file and returns the deployment id derived from it. */
  UUID write(Disk disk, Path dataDirectory) throws IOException {
    byte[] bytes = NodeJson.write(this);
    disk.writeDurably(path(dataDirectory), bytes);
    return UUID.nameUUIDFromBytes(bytes);
  }

  /**
   * Returns the deployment's initial view, or empty if the local file is missing or does not match.
   */
  static Optional<DeploymentView> read(Disk disk, Path dataDirectory, UUID deploymentId)
      throws IOException {
    if (deploymentId.version() != DIGEST_UUID_VERSION) {
      return Optional.of(DeploymentView.EMPTY);
    }
    Path path = path(dataDirectory);
    byte[] bytes = disk.exists(path) ? disk.readAll(path) : new byte[0];
    return UUID.nameUUIDFromBytes(bytes).equals(deploymentId)
        ? Optional.of(NodeJson.read(ByteBuffer.wrap(bytes), BootstrapState.class).view())
        : Optional.empty();
  }
}
