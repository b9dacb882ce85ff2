package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.node.reassignment.BootstrapCopy;
import io.ottla.cluster.node.reassignment.MigrationSource;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.copy.TransferSource;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node's side of the migration of a standalone server to a multi-node deployment. The node is
 * either that server (the source), or copies its broker directories from it. One thread drives the
 * migration; any thread may call {@link #status}.
 *
 * <h2>Invariants</h2>
 *
 * At most one directory may be opened for each broker. The source's {@code node.json} determines
 * which:
 *
 * <ul>
 *   <li>Until it contains a deployment id, only the source's directories are valid. The source can
 *       still be restarted standalone, and copies are never opened.
 *   <li>From then on, the source opens only the broker that matches its node id, and the copies
 *       become the other brokers. The source writes the id only after every other node has a
 *       complete and durable copy.
 *   <li>A copy is tagged with its deployment id. The source proposes a new id at every start, so a
 *       copy becomes invalid if the source runs standalone again.
 *   <li>A copy is installed only on a node that has not yet participated in the deployment. A stale
 *       copy is therefore never installed on a node that replaced a lost one.
 * </ul>
 */
final class SingleNodeMigration {
  private static final Logger LOG = LoggerFactory.getLogger(SingleNodeMigration.class);

  private final BootstrapCopy bootstrapCopy;
  private final Optional<MigrationSource> localSource;
  private final CopyContext copyContext;
  private final int nodeNumber;
  private volatile MigrationStatus status;

  /** Connects to the source of a migration. */
  @FunctionalInterface
  interface Connector {
    TransferSource connect(String address, UUID deploymentId) throws IOException;
  }

  private SingleNodeMigration(
      BootstrapCopy bootstrapCopy,
      CopyContext copyContext,
      Optional<MigrationSource> localSource,
      int nodeNumber,
      MigrationStatus status) {
    this.bootstrapCopy = bootstrapCopy;
    this.copyContext = copyContext;
    this.localSource = localSource;
    this.nodeNumber = nodeNumber;
    this.status = status;
  }

  /**
   * Inspects the data directories of a node that has not joined a deployment, to determine its role
   * in the migration.
   *
   * @throws IOException if the node has clusters that cannot be distributed across the nodes
   */
  static SingleNodeMigration open(NodeConfig config) throws IOException {
    int nodeCount = config.joinAddresses().size();
    BootstrapCopy bootstrapCopy = new BootstrapCopy(config.disk(), config.directories());
    CopyContext copyContext = new CopyContext(config.reserve()::reserveBytes);
    MigrationSource localSource =
        MigrationSource.open(
            config.disk(),
            config.directories(),
            nodeCount,
            BootstrapState.path(config.primaryDirectory()));
    int nodeNumber = config.joinAddresses().indexOf(config.peerAddress()) + 1;
    if (localSource.hasClusters()) {
      BootstrapState bootstrapState =
          BootstrapState.create(
                  localSource.clusters(),
                  localSource.nextClusterNumber(),
                  nodeCount,
                  config.tokens().read(),
                  localSource.topicClaims())
              .withFeatureLevel(localSource.featureLevel());
      UUID deploymentId = bootstrapState.write(config.disk(), config.primaryDirectory());
      LOG.info(
          "migrating this server to a deployment of {} nodes: clusters={}",
          nodeCount,
          localSource.clusters().size());
      return new SingleNodeMigration(
          bootstrapCopy,
          copyContext,
          Optional.of(localSource),
          nodeNumber,
          new MigrationStatus(deploymentId, NodeFile.ZERO_UUID, 0, 0));
    }
    return new SingleNodeMigration(
        bootstrapCopy, copyContext, Optional.empty(), nodeNumber, statusOf(bootstrapCopy));
  }

  private static MigrationStatus statusOf(BootstrapCopy bootstrapCopy) throws IOException {
    return bootstrapCopy
        .findCompleted()
        .map(copy -> new MigrationStatus(NodeFile.ZERO_UUID, copy.deploymentId(), copy.node(), 100))
        .orElse(MigrationStatus.NONE);
  }

  MigrationStatus status() {
    return status;
  }

  /** Returns the files for other nodes to copy, or empty if this node is not the source. */
  Optional<MigrationSource> source() {
    return localSource;
  }

  /**
   * Copies this node's broker directories from the source, and blocks until the copy is complete
   * and durable. Returns immediately if there is nothing to copy.
   *
   * @param statuses the node statuses, by address
   * @param isStopping returns true to abort the copy
   * @param onProgress receives progress messages
   * @throws IOException if the copy is incomplete; the next call resumes it
   */
  void copy(
      Map<String, NodeStatus> statuses,
      Connector connector,
      BooleanSupplier isStopping,
      Consumer<String> onProgress)
      throws IOException {
    List<Map.Entry<String, NodeStatus>> sourceNodes =
        statuses.entrySet().stream()
            .filter(entry -> entry.getValue().migration().hasClusters())
            .toList();
    if (localSource.isPresent()
        || sourceNodes.size() != 1
        || statuses.values().stream().anyMatch(NodeStatus::isMember)) {
      return;
    }
    String address = sourceNodes.getFirst().getKey();
    UUID deploymentId = sourceNodes.getFirst().getValue().migration().proposedDeploymentId();
    BootstrapCopy.CopyId copyId = new BootstrapCopy.CopyId(deploymentId, nodeNumber);
    if (status.hasCopyFor(copyId)) {
      return;
    }
    // Stop reporting an earlier copy as complete before modifying it.
    reportProgress(address, 0, onProgress);
    try (TransferSource source = connector.connect(address, deploymentId)) {
      bootstrapCopy.copy(
          source,
          copyId,
          copyContext,
          isStopping,
          percent -> reportProgress(address, percent, onProgress));
    }
    status = statusOf(bootstrapCopy);
  }

  private void reportProgress(String address, int percent, Consumer<String> onProgress) {
    if (status.hasCopy() || status.progressPercent() != percent || percent == 0) {
      status = new MigrationStatus(NodeFile.ZERO_UUID, NodeFile.ZERO_UUID, 0, percent);
      onProgress.accept("copying this node's brokers from %s: %d %%".formatted(address, percent));
    }
  }

  /**
   * Installs the copied broker directories, if they were copied for the deployment that this node
   * has joined. Must be called before the node participates in any Raft group.
   */
  static void finish(NodeConfig config, NodeFile nodeFile) throws IOException {
    if (!nodeFile.joined()) {
      new BootstrapCopy(config.disk(), config.directories())
          .install(new BootstrapCopy.CopyId(nodeFile.deploymentId(), nodeFile.id()));
    }
  }
}
