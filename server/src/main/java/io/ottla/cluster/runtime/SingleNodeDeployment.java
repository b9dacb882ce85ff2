package io.ottla.cluster.runtime;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.identity.ClusterFile;
import io.ottla.cluster.directory.identity.DeploymentFiles;
import io.ottla.cluster.node.membership.NodeAddress;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.ClusterComponents;
import io.ottla.cluster.runtime.cluster.ClusterMode;
import io.ottla.cluster.runtime.cluster.SingleNodeCluster;
import io.ottla.cluster.serving.listener.PortAllocator;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.state.metadata.TopicClaims;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The mode of a deployment that consists of this process only. Immutable. */
final class SingleNodeDeployment implements DeploymentMode {
  private static final Logger LOG = LoggerFactory.getLogger(SingleNodeDeployment.class);
  private static final int DEFAULT_BROKERS = 3;
  private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);

  private final DeploymentConfig config;

  SingleNodeDeployment(DeploymentConfig config) {
    this.config = config;
  }

  @Override
  public Optional<Nodes> nodes() {
    return Optional.empty();
  }

  @Override
  public PeerQueries peers() {
    return PeerQueries.NONE;
  }

  @Override
  public InstantSource clock() {
    return config.clock();
  }

  @Override
  public Optional<NodeAddress> addressOf(int node) {
    return Optional.empty();
  }

  @Override
  public int defaultBrokers() {
    return DEFAULT_BROKERS;
  }

  @Override
  public int maxBrokers() {
    return ClusterIdentity.MAX_RING_BROKERS;
  }

  @Override
  public int fitBrokerCount(int preferred) {
    return Math.clamp(preferred, 1, maxBrokers());
  }

  @Override
  public boolean placesCells() {
    return false;
  }

  @Override
  public void validateBrokerCount(int brokerCount) {}

  @Override
  public PortAllocator portAllocator(ClusterList clusters, String name, int brokerCount) {
    return clusters.portAllocator(name, brokerCount, config.address().kafka(), Optional.empty());
  }

  @Override
  public ClusterMode newClusterMode(ServingCluster cluster, ClusterComponents components) {
    return new SingleNodeCluster(cluster, components, config.address());
  }

  @Override
  public ClusterRegistry newRegistry(ClusterProvisioner provisioner, Deployment deployment) {
    return new LocalRegistry(provisioner, deployment);
  }

  @Override
  public void transferLeaderships(List<Cluster> clusters) {}

  @Override
  public void close() {}

  private record LocalRegistry(ClusterProvisioner provisioner, Deployment deployment)
      implements ClusterRegistry {
    @Override
    public void start() {
      try {
        installRestoredCluster();
      } catch (IOException e) {
        LOG.error("failed to install a restored cluster; the next start tries again", e);
      }
      if (restores().unfinished().filter(RestoreRecord::isCommitted).isEmpty()) {
        deployment.restoreMonitor().endIfInterrupted();
      }
      if (restores().unfinished().isPresent()) {
        Loop.create(Thread.ofVirtual(), "restore-monitor", this::endRestore).start();
      }
    }

    /** Returns whether to try again. A rewind fences its cluster until its end has been stored. */
    private boolean endRestore() throws InterruptedException {
      deployment.restoreMonitor().endIfInterrupted();
      Thread.sleep(RETRY_BACKOFF);
      return restores().unfinished().isPresent() && !deployment.isStopping();
    }

    /**
     * Completes the committed restore, if there is one, and discards all other staged brokers. Can
     * be repeated after a crash at any point.
     */
    private void installRestoredCluster() throws IOException {
      ClusterFile file = provisioner.deploymentFiles().restoredCluster().orElse(null);
      if (file != null
          && provisioner.restoreStaging().isComplete(file.identity().clusterId())
          && deployment.snapshot().find(file.identity().clusterId()).isEmpty()) {
        Optional<Cluster> replaced = deployment.find(file.identity().name());
        if (replaced.isPresent()) {
          deployment.deleteLocal(replaced.get());
        }
        deployment.add(provisioner.create(file.identity(), file.kafkaPort()));
      }
      provisioner.restoreStaging().discardUnless(_ -> false);
      if (file != null) {
        provisioner.deploymentFiles().setRestores(restores(), Optional.empty());
      }
    }

    @Override
    public int featureLevel() {
      return provisioner.deploymentFiles().featureLevel();
    }

    @Override
    public void raiseFeatureLevel(int level) throws IOException {
      provisioner.deploymentFiles().setFeatureLevel(Math.max(level, featureLevel()));
    }

    @Override
    public List<Integer> place(ClusterSpec spec) {
      return Collections.nCopies(spec.brokers(), 1);
    }

    @Override
    public void create(
        ClusterIdentity identity,
        List<Integer> assignedNodes,
        int kafkaPort,
        Optional<RestoreRecord> restore)
        throws IOException {
      if (restore.isPresent()) {
        provisioner
            .deploymentFiles()
            .setRestores(
                restores().with(restore.get()),
                Optional.of(ClusterFile.creating(identity, kafkaPort)));
        installRestoredCluster();
      } else if (!replicatedClusters().isEmpty()) {
        throw notInstalled();
      } else {
        deployment.add(provisioner.create(identity, kafkaPort));
      }
    }

    @Override
    public List<Integer> assignedNodes(ClusterIdentity identity) {
      return Collections.nCopies(identity.brokers().size(), 1);
    }

    @Override
    public RestoreLog restores() {
      return provisioner.deploymentFiles().restores();
    }

    @Override
    public void confirmRestores() {}

    @Override
    public void recordRestore(RestoreRecord record) {
      deployment.withProvisioningLock(() -> {
        Optional<String> objection = restores().validate(record);
        if (objection.isPresent()) {
          throw new ServiceException(ErrorCode.BACKUP_RUNNING, objection.get());
        }
        try {
          DeploymentFiles files = provisioner.deploymentFiles();
          files.setRestores(restores().with(record), files.restoredCluster());
        } catch (IOException e) {
          throw new ServiceException(
              ErrorCode.NOT_COMMITTED,
              "the status of the restore cannot be written: " + e.getMessage());
        }
      });
    }

    @Override
    public Optional<String> creationFailure(UUID clusterId) {
      return deployment.snapshot().find(clusterId).isPresent()
          ? Optional.empty()
          : Optional.of(
              replicatedClusters().isEmpty()
                  ? "another request has deleted it"
                  : "a disk operation failed: see the log, and restart the server");
    }

    @Override
    public void reconcilePeers() {}

    @Override
    public void setKafkaPort(Cluster cluster, int kafkaPort) {}

    @Override
    public boolean delete(String name) {
      return false;
    }

    @Override
    public List<ClusterIdentity> replicatedClusters() {
      return provisioner.deploymentFiles().restoredCluster().map(ClusterFile::identity).stream()
          .toList();
    }

    @Override
    public void confirmClusters(Optional<String> name) {
      boolean areOpen =
          replicatedClusters().stream()
              .filter(identity -> name.orElse(identity.name()).equals(identity.name()))
              .allMatch(identity -> deployment.snapshot().find(identity.clusterId()).isPresent());
      if (!areOpen) {
        throw notInstalled();
      }
    }

    private static ServiceException notInstalled() {
      return new ServiceException(ErrorCode.NOT_READY, "a restored cluster is not installed yet");
    }

    @Override
    public TopicClaims topicClaims() {
      return provisioner.deploymentFiles().topicClaims();
    }

    @Override
    public void claim(TopicClaims.Claim claim) {
      deployment.withProvisioningLock(() -> {
        try {
          provisioner.deploymentFiles().claim(claim);
        } catch (IOException e) {
          throw new UncheckedIOException("failed to record the names of new topics", e);
        }
      });
    }

    @Override
    public void close() {}
  }
}
