package io.ottla.cluster.runtime;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.listener.PortAllocator;
import io.ottla.cluster.membership.NodeAddress;
import io.ottla.cluster.membership.Nodes;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.TopicClaims;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The mode of a deployment that consists of this process only. Immutable. */
final class SingleNodeDeployment implements DeploymentMode {
  private static final int DEFAULT_BROKERS = 3;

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
  public Optional<ServiceError> validateBrokerCount(int brokerCount) {
    return Optional.empty();
  }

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
    public void start() {}

    @Override
    public int featureLevel() {
      return provisioner.deploymentFiles().featureLevel();
    }

    @Override
    public ServiceResult<Done> raiseFeatureLevel(int level) throws IOException {
      provisioner.deploymentFiles().setFeatureLevel(Math.max(level, featureLevel()));
      return ServiceResult.ok(Done.DONE);
    }

    @Override
    public ServiceResult<List<Integer>> place(ClusterSpec spec) {
      return ServiceResult.ok(Collections.nCopies(spec.brokers(), 1));
    }

    @Override
    public ServiceResult<Done> create(
        ClusterIdentity identity, List<Integer> assignedNodes, int kafkaPort) throws IOException {
      deployment.add(provisioner.create(identity, kafkaPort));
      return ServiceResult.ok(Done.DONE);
    }

    @Override
    public Optional<String> creationFailure(UUID clusterId) {
      return deployment.snapshot().find(clusterId).isPresent()
          ? Optional.empty()
          : Optional.of("another request has deleted it");
    }

    @Override
    public void reconcilePeers() {}

    @Override
    public ServiceResult<Done> setKafkaPort(Cluster cluster, int kafkaPort) {
      return ServiceResult.ok(Done.DONE);
    }

    @Override
    public Optional<ServiceResult<Done>> delete(String name) {
      return Optional.empty();
    }

    @Override
    public List<ClusterIdentity> replicatedClusters() {
      return List.of();
    }

    @Override
    public ServiceResult<Done> confirmClusters(Optional<String> name) {
      return ServiceResult.ok(Done.DONE);
    }

    @Override
    public TopicClaims topicClaims() {
      return provisioner.deploymentFiles().topicClaims();
    }

    @Override
    public ServiceResult<Done> claim(TopicClaims.Claim claim) {
      return deployment.underProvisioningLock(
          () -> {
            try {
              provisioner.deploymentFiles().claim(claim);
              return ServiceResult.ok(Done.DONE);
            } catch (IOException e) {
              throw new UncheckedIOException("failed to record the names of new topics", e);
            }
          });
    }

    @Override
    public void close() {}
  }
}
