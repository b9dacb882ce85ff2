package io.ottla.cluster.runtime;

import io.ottla.cluster.api.PeerQueries;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.listener.PortAllocator;
import io.ottla.cluster.membership.NodeAddress;
import io.ottla.cluster.membership.Nodes;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.result.ServiceError;
import java.io.IOException;
import java.time.InstantSource;
import java.util.Optional;

/**
 * The behaviour in which a single-node deployment differs from a multi-node one. It is chosen once,
 * in {@link Deployment#open}, and creates the matching mode of each cluster. Thread-safe.
 */
interface DeploymentMode {
  /** Returns the multi-node components; empty in a single-node deployment. */
  Optional<Nodes> nodes();

  PeerQueries peers();

  /** Returns the wall clock of the clusters. */
  InstantSource clock();

  /** Creates the tracker that pauses background tasks. Only a single node ever becomes idle. */
  IdleTracker newIdleTracker();

  /** Returns the client address that a node has reported, if any. */
  Optional<NodeAddress> addressOf(int node);

  /** Returns the default number of brokers of a new cluster. */
  int defaultBrokers();

  /** Returns the maximum number of brokers of a cluster. */
  int maxBrokers();

  /** Returns whether the controller places brokers in cells, and checks node capacity itself. */
  boolean placesCells();

  /** Returns an error if so many brokers cannot be distributed over the nodes. */
  Optional<ServiceError> validateBrokerCount(int brokers);

  /** Returns the Kafka ports that a cluster may use: one per broker, or one per node. */
  PortAllocator portChoice(ClusterList clusters, String name, int brokers);

  ClusterMode newClusterMode(ServingCluster cluster, ClusterComponents components);

  ClusterRegistry newRegistry(ClusterProvisioner provisioner, Deployment deployment);

  /** Disconnects from any other nodes. Called after all clusters are closed. */
  void close() throws IOException;
}
