package io.ottla.cluster.membership;

import io.ottla.cluster.directory.identity.NodeFile;
import io.ottla.cluster.directory.identity.NodeFiles;
import io.ottla.cluster.reassignment.FileTransferService;
import io.ottla.cluster.reassignment.RemoteTransferSource;
import io.ottla.cluster.reassignment.TransferSource;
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
 * The time before a node belongs to a deployment. If a server with clusters is among the nodes, the
 * others copy their brokers from it meanwhile. One owner.
 */
final class NodeAdmission {
  private static final Logger LOG = LoggerFactory.getLogger(NodeAdmission.class);
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(2);
  private static final long PAUSE_MILLIS = 50;
  private static final long FIRST_COMPLAINT_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long COMPLAIN_EVERY_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final long COPY_PAUSE_MILLIS = 1000;

  private final NodeConfig config;
  private final NodeFiles files;
  private final SingleNodeMigration growth;
  private final NodeStatusPoller watch;
  private final PeerServer server;

  NodeAdmission(
      NodeConfig config,
      NodeFiles files,
      SingleNodeMigration growth,
      NodeStatusPoller watch,
      PeerServer server) {
    this.config = config;
    this.files = files;
    this.growth = growth;
    this.watch = watch;
    this.server = server;
  }

  /**
   * Waits until the node belongs to a deployment, and returns its new file.
   *
   * @param stopping returns whether to give up
   * @param waitsFor told what the node waits for, in a sentence
   */
  NodeFile await(NodeFile own, BooleanSupplier stopping, Consumer<String> waitsFor)
      throws IOException, InterruptedException {
    String offering = FileTransferService.name(growth.word().founds());
    growth.offer().ifPresent(offer -> server.register(offering, new FileTransferService(offer)));
    DeploymentBootstrap founding = new DeploymentBootstrap(config, files, growth);
    NodeFile file = own;
    long complaintNanos = System.nanoTime() + FIRST_COMPLAINT_NANOS;
    while (!file.hasDeployment()) {
      if (stopping.getAsBoolean()) {
        throw new IOException("stopped before the node belonged to a deployment");
      }
      QuorumStatus.requireReadable(watch.all());
      DeploymentBootstrap.FoundingStep step = founding.step(file, watch.words());
      file = step.file();
      String what = file.hasDeployment() ? step.waitsFor() : step.waitsFor() + watch.whySilent();
      waitsFor.accept(what);
      if (!file.hasDeployment()) {
        if (System.nanoTime() - complaintNanos >= 0) {
          LOG.warn("this node belongs to no deployment yet: {}", what);
          complaintNanos = System.nanoTime() + COMPLAIN_EVERY_NANOS;
        }
        copy(stopping, waitsFor);
        TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
      }
    }
    server.unregisterAndDisconnect(offering);
    return file;
  }

  /** Copies this node's brokers, if there are any elsewhere. A copy that fails goes on later. */
  private void copy(BooleanSupplier stopping, Consumer<String> waitsFor)
      throws InterruptedException {
    try {
      growth.copy(watch.words(), this::connect, stopping, waitsFor);
    } catch (IOException e) {
      LOG.warn("this node's brokers are not copied yet, trying again: {}", e.toString());
      waitsFor.accept("copying this node's brokers again, as that failed: " + e.getMessage());
      TimeUnit.MILLISECONDS.sleep(COPY_PAUSE_MILLIS);
    }
  }

  private TransferSource connect(String address, UUID deployment) throws IOException {
    return new RemoteTransferSource(
        PeerConnection.open(
            NodeConfig.address(address),
            config.tls(),
            FileTransferService.name(deployment),
            CONNECT_LIMIT,
            () -> true));
  }
}
