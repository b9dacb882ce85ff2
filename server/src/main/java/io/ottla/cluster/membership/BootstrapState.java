package io.ottla.cluster.membership;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.membership.DeploymentView.Listed;
import io.ottla.platform.disk.Disk;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * What the nodes of a deployment agree on before any entry, if it was founded with clusters. All of
 * them have the same file. Immutable.
 *
 * <p>The deployment's id is the digest of this file. So a node notices if the file is missing or
 * another one. Its replica then counts as lost, and is rebuilt from the others.
 *
 * @param nonce makes each agreement another one
 */
record BootstrapState(
    @JsonProperty("nonce") UUID nonce, @JsonProperty("view") DeploymentView view) {
  private static final String NAME = ".first-agreement";

  /** The version of ids that are digests. Those of deployments without clusters are random. */
  private static final int DIGEST = 3;

  static Path path(Path dataDirectory) {
    return dataDirectory.resolve(NAME);
  }

  /**
   * Returns the agreement on clusters that all nodes have.
   *
   * @param tokens the content of the file of tokens
   */
  static BootstrapState on(
      List<ClusterIdentity> clusters, int nextClusterNumber, int nodes, String tokens) {
    List<Integer> all = IntStream.rangeClosed(1, nodes).boxed().toList();
    List<Listed> listed =
        clusters.stream().map(each -> new Listed(each, all, OptionalInt.empty())).toList();
    return new BootstrapState(
        UUID.randomUUID(),
        new DeploymentView(
            -1, nextClusterNumber, listed, List.of(), List.of(), tokens, Optional.empty()));
  }

  /** Writes the file durably. Returns the id of the deployment that is founded with it. */
  UUID write(Disk disk, Path dataDirectory) throws IOException {
    byte[] bytes = NodeJson.write(this);
    disk.writeDurably(path(dataDirectory), bytes);
    return UUID.nameUUIDFromBytes(bytes);
  }

  /** Returns what a deployment agreed on first; empty if that is lost here. */
  static Optional<DeploymentView> read(Disk disk, Path dataDirectory, UUID deployment)
      throws IOException {
    if (deployment.version() != DIGEST) {
      return Optional.of(DeploymentView.EMPTY);
    }
    Path path = path(dataDirectory);
    byte[] bytes = disk.exists(path) ? disk.readAll(path) : new byte[0];
    return UUID.nameUUIDFromBytes(bytes).equals(deployment)
        ? Optional.of(NodeJson.read(ByteBuffer.wrap(bytes), BootstrapState.class).view())
        : Optional.empty();
  }
}
