package io.ottla.cluster.node.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.node.reassignment.FileTransferService;
import io.ottla.cluster.node.reassignment.RemoteTransferSource;
import io.ottla.replication.copy.TransferSource;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.PeerServer;
import java.io.IOException;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives a new node until it has joined or bootstrapped a deployment. If one of the nodes is a
 * standalone server with existing clusters, the others first copy their broker directories from it.
 * Not thread-safe.
 */
final class NodeAdmission {
  private static final Logger LOG = LoggerFactory.getLogger(NodeAdmission.class);
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final long POLL_INTERVAL_MILLIS = 50;
  private static final long FIRST_WARNING_DELAY_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long COPY_BACKOFF_MILLIS = 1000;

  private final NodeConfig config;
  private final NodeFiles files;
  private final SingleNodeMigration migration;
  private final NodeStatusTracker statusTracker;
  private final PeerServer server;

  NodeAdmission(
      NodeConfig config,
      NodeFiles files,
      SingleNodeMigration migration,
      NodeStatusTracker statusTracker,
      PeerServer server) {
    this.config = config;
    this.files = files;
    this.migration = migration;
    this.statusTracker = statusTracker;
    this.server = server;
  }

  /**
   * Blocks until the node is a member of a deployment, and returns the updated node file.
   *
   * @param isStopping returns true to abort the wait
   * @param onProgress receives a description of what the node is waiting for
   */
  NodeFile await(
      NodeFile initialFile, Build build, BooleanSupplier isStopping, Consumer<String> onProgress)
      throws IOException, InterruptedException {
    String serviceName =
        FileTransferService.migrationServiceName(migration.status().proposedDeploymentId());
    migration
        .source()
        .ifPresent(source -> server.register(serviceName, new FileTransferService(source)));
    DeploymentBootstrap bootstrap = new DeploymentBootstrap(config, files, migration);
    NodeFile file = initialFile;
    long nextWarningNanos = System.nanoTime() + FIRST_WARNING_DELAY_NANOS;
    while (!file.hasDeployment()) {
      if (isStopping.getAsBoolean()) {
        throw new IOException("stopped before the node joined a deployment");
      }
      build.requireCompatibleWith(statusTracker.latestStatusPerNode());
      switch (bootstrap.step(file, statusTracker.statusesByAddress())) {
        case DeploymentBootstrap.Joined joined -> file = joined.file();
        case DeploymentBootstrap.Waiting waiting -> {
          String waitReason = waiting.reason() + statusTracker.describeFailures();
          onProgress.accept(waitReason);
          if (System.nanoTime() - nextWarningNanos >= 0) {
            LOG.warn("this node has not joined a deployment yet: {}", waitReason);
            nextWarningNanos = System.nanoTime() + WARNING_INTERVAL_NANOS;
          }
          copyBrokers(isStopping, onProgress);
          TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MILLIS);
        }
      }
    }
    onProgress.accept(""); // clears the last reason
    server.unregisterAndDisconnect(serviceName);
    return file;
  }

  /**
   * Copies this node's broker directories from the migrating server, if there is one. The next call
   * resumes a failed copy.
   */
  private void copyBrokers(BooleanSupplier isStopping, Consumer<String> onProgress)
      throws InterruptedException {
    try {
      migration.copy(statusTracker.statusesByAddress(), this::connect, isStopping, onProgress);
    } catch (IOException e) {
      LOG.warn("failed to copy this node's brokers, retrying: {}", e.toString());
      onProgress.accept(
          "retrying the copy of this node's brokers after a failure: " + e.getMessage());
      TimeUnit.MILLISECONDS.sleep(COPY_BACKOFF_MILLIS);
    }
  }

  private TransferSource connect(String address, UUID deploymentId) throws IOException {
    return new RemoteTransferSource(
        PeerConnection.open(
            NodeConfig.parseAddress(address),
            config.tls(),
            FileTransferService.migrationServiceName(deploymentId),
            CONNECT_TIMEOUT,
            () -> true));
  }
}
