package io.ottla.cluster.runtime;

import io.ottla.platform.result.Done;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The source of truth for which clusters exist: the local data directories in a single-node
 * deployment, otherwise the controller quorum. Thread-safe. Changes require the deployment's
 * provisioning lock.
 */
interface ClusterRegistry {
  /** Called once the existing clusters are open. */
  void start();

  /** Implements {@link Deployment#featureLevel}. */
  int featureLevel();

  /** Implements {@link Deployment#raiseFeatureLevel}. Requires the provisioning lock. */
  ServiceResult<Done> raiseFeatureLevel(int level) throws IOException;

  /** Chooses the node of each broker of a new cluster, in the order of the broker ids. */
  ServiceResult<List<Integer>> place(ClusterSpec spec);

  /**
   * Creates a cluster with this identity on these nodes, and adds it to the deployment. May release
   * the provisioning lock while it waits for the cluster to become ready.
   */
  ServiceResult<Cluster> create(
      ClusterIdentity identity, List<Integer> assignedNodes, int kafkaPort) throws IOException;

  /** Replicates a change of the Kafka ports. The caller then applies it locally. */
  ServiceResult<Done> setKafkaPort(Cluster cluster, int kafkaPort);

  /**
   * Replicates a deletion; empty if there is nothing to replicate. The caller then removes the
   * local files.
   */
  Optional<ServiceResult<Done>> delete(String name);

  /** Returns whether the controller quorum lists any cluster, even one that is not open here. */
  boolean hasReplicatedClusters();

  /**
   * Confirms that this node has opened the named cluster if it exists, or all clusters if no name
   * is given. May block on a read barrier.
   */
  ServiceResult<Done> confirmClusters(Optional<String> name);

  /** Stops following the changes of other nodes. */
  void close();
}
