package io.ottla.cluster.runtime;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.node.membership.NodeAddress;
import io.ottla.cluster.node.membership.Nodes;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.cluster.runtime.cluster.ClusterComponents;
import io.ottla.cluster.runtime.cluster.ClusterMode;
import io.ottla.cluster.serving.listener.PortAllocator;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/**
 * The operations that differ between single-node and multi-node deployments. The mode is chosen
 * once, in {@link Deployment#open}, and creates the matching {@link ClusterMode} of each cluster.
 * Thread-safe.
 */
interface DeploymentMode {
  /** Returns the multi-node components; empty in a single-node deployment. */
  Optional<Nodes> nodes();

  PeerQueries peers();

  /** Returns the wall clock of the clusters. */
  InstantSource clock();

  /** Returns the client address that a node has reported, if any. */
  Optional<NodeAddress> addressOf(int node);

  /** Returns the default number of brokers of a new cluster. */
  int defaultBrokers();

  /** Returns the maximum number of brokers of a cluster. */
  int maxBrokers();

  /** Returns the largest valid broker count up to {@code preferred}, or else the smallest one. */
  int fitBrokerCount(int preferred);

  /** Returns whether the controller places brokers in cells, and checks node capacity itself. */
  boolean placesCells();

  /** Throws if this number of brokers cannot be distributed across the nodes. */
  void validateBrokerCount(int brokerCount);

  /**
   * Returns the allocator for a cluster's Kafka ports. A cluster uses one port per broker in a
   * single-node deployment, and otherwise one per node.
   */
  PortAllocator portAllocator(ClusterList clusters, String name, int brokerCount);

  ClusterMode newClusterMode(ServingCluster cluster, ClusterComponents components);

  ClusterRegistry newRegistry(ClusterProvisioner provisioner, Deployment deployment);

  /**
   * Transfers all leaderships to any other nodes, and prevents transfers back. Blocks until each
   * transfer has succeeded or timed out, which takes at most a few seconds.
   */
  void transferLeaderships(List<Cluster> clusters);

  /** Disconnects from any other nodes. Called after all clusters are closed. */
  void close() throws IOException;
}
