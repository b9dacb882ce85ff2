package io.ottla.cluster.runtime;

import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.RestoreLog;
import io.ottla.state.metadata.RestoreRecord;
import io.ottla.state.metadata.TopicClaims;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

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
  void raiseFeatureLevel(int level) throws IOException;

  /** Chooses the node of each broker of a new cluster, in the order of the broker ids. */
  List<Integer> place(ClusterSpec spec);

  /**
   * Durably records a cluster with this identity on these nodes, and starts to open it. Does not
   * wait for it to become ready.
   *
   * @param restore the committed record of the restore that has staged the cluster, if any. It is
   *     stored in the same step, which also deletes the cluster that it replaces
   */
  void create(
      ClusterIdentity identity,
      List<Integer> assignedNodes,
      int kafkaPort,
      Optional<RestoreRecord> restore)
      throws IOException;

  /** Returns the node of each broker of an existing cluster, in the order of the broker ids. */
  List<Integer> assignedNodes(ClusterIdentity identity);

  /** Returns this node's copy of the latest restores. Never blocks. */
  RestoreLog restores();

  /** Confirms that {@link #restores} is up to date. May block on a read barrier. */
  void confirmRestores();

  /**
   * Durably stores the status of a restore. Fails with {@code BACKUP_RUNNING} if {@link
   * RestoreLog#validate} objects. The caller must not hold the provisioning lock.
   */
  void recordRestore(RestoreRecord record);

  /** Returns why it is of no use to wait for a new cluster, if that is so. Never blocks. */
  Optional<String> creationFailure(UUID clusterId);

  /** Blocks until the reachable nodes have applied the committed changes. Needs no lock. */
  void reconcilePeers();

  /** Replicates a change of the Kafka ports. The caller then applies it locally. */
  void setKafkaPort(Cluster cluster, int kafkaPort);

  /**
   * Replicates a deletion, or returns false if there is nothing to replicate. The caller then
   * removes the local files.
   */
  boolean delete(String name);

  /**
   * Returns the clusters that are recorded, and so exist even if they are not open here. May omit
   * those that are open.
   */
  List<ClusterIdentity> replicatedClusters();

  /**
   * Confirms that this node has opened the named cluster if it exists, or all clusters if no name
   * is given. May block on a read barrier.
   */
  void confirmClusters(Optional<String> name);

  /** Returns this node's copy of the claims to topic names. Never blocks. */
  TopicClaims topicClaims();

  /**
   * Durably records a claim, and blocks until the reachable nodes have it. The caller must not hold
   * the provisioning lock.
   */
  void claim(TopicClaims.Claim claim);

  /** Stops following the changes of other nodes. */
  void close();
}
