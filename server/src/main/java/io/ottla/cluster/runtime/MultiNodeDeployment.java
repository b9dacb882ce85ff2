package io.ottla.cluster.runtime;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.layout.ClusterLayout;
import io.ottla.cluster.node.membership.NodeAddress;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.ClusterComponents;
import io.ottla.cluster.runtime.cluster.ClusterMode;
import io.ottla.cluster.runtime.cluster.MultiNodeCluster;
import io.ottla.cluster.serving.listener.PortAllocator;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** The mode of a deployment of several nodes. Thread-safe. */
final class MultiNodeDeployment implements DeploymentMode {
  private final DeploymentConfig config;
  private final Nodes nodes;

  MultiNodeDeployment(DeploymentConfig config, Nodes nodes) {
    this.config = config;
    this.nodes = nodes;
  }

  @Override
  public Optional<Nodes> nodes() {
    return Optional.of(nodes);
  }

  @Override
  public PeerQueries peers() {
    return nodes.peers();
  }

  @Override
  public InstantSource clock() {
    return nodes.clock();
  }

  @Override
  public Optional<NodeAddress> addressOf(int node) {
    return nodes.members().addressOf(node);
  }

  @Override
  public int defaultBrokers() {
    int nodeCount = nodes.members().count();
    int cellSize = ClusterLayout.CELL_BROKERS;
    // About two per node, so that the cluster can later scale to twice as many nodes.
    return nodeCount <= cellSize ? nodeCount : 2 * nodeCount / cellSize * cellSize;
  }

  @Override
  public int maxBrokers() {
    return ClusterIdentity.MAX_BROKERS;
  }

  @Override
  public int fitBrokerCount(int preferred) {
    int cellSize = ClusterLayout.CELL_BROKERS;
    return Math.clamp(preferred, cellSize, maxBrokers()) / cellSize * cellSize;
  }

  @Override
  public boolean placesCells() {
    return true;
  }

  @Override
  public void validateBrokerCount(int brokerCount) {
    if (brokerCount % ClusterLayout.CELL_BROKERS != 0) {
      throw ServiceError.of(
              ErrorCode.NOT_ENOUGH_NODES,
              "in a multi-node deployment, brokers form cells of three: num_brokers must be"
                  + " a multiple of 3")
          .inField("num_brokers")
          .exception();
    }
  }

  @Override
  public PortAllocator portAllocator(ClusterList clusters, String name, int brokerCount) {
    return clusters.portAllocator(
        name,
        nodes.members().ids().getLast(),
        config.address().kafka(),
        Optional.of(nodes.members().id()));
  }

  @Override
  public ClusterMode newClusterMode(ServingCluster cluster, ClusterComponents components) {
    return new MultiNodeCluster(cluster, components, nodes, config.address(), config.disk());
  }

  @Override
  public ClusterRegistry newRegistry(ClusterProvisioner provisioner, Deployment deployment) {
    return new ClusterReconciler(nodes, provisioner, deployment);
  }

  @Override
  public void transferLeaderships(List<Cluster> clusters) {
    nodes.setServing(false);
    try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
      executor.execute(nodes.quorum()::stepDown);
      for (Cluster cluster : clusters) {
        for (Broker broker : cluster.locator().localBrokers()) {
          broker.raft().ifPresent(raft -> executor.execute(raft::transferAllLeaderships));
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    nodes.close();
  }
}
