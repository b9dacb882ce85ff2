package io.ottla.cluster.node.reassignment;

import io.ottla.cluster.node.placement.BrokerAssignment;
import io.ottla.cluster.node.placement.BrokerName;
import io.ottla.cluster.node.placement.Reassignment;
import io.ottla.cluster.node.placement.Topology;
import io.ottla.cluster.node.placement.TopologyCommand;
import io.ottla.replication.copy.CopyContext;
import io.ottla.replication.copy.TransferSource;
import io.ottla.state.datagroup.SplitCheckpoints;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The operations on the local node that the reassignments of one cluster depend on. Thread-safe.
 */
public interface ReassignmentContext {
  /** A cluster and the committed topology as of the entry at {@code index}. */
  record TopologySnapshot(long index, ClusterIdentity cluster, Topology topology) {
    List<BrokerName> brokers() {
      return cluster.brokers().stream()
          .map(broker -> new BrokerName(cluster.clusterId(), broker.id()))
          .toList();
    }
  }

  /** Returns the number of this node. */
  int localNode();

  /** Returns the latest snapshot, or empty if the local view does not contain the cluster. */
  Optional<TopologySnapshot> snapshot();

  /**
   * Like {@link #snapshot}, but includes committed changes that this node could not persist. A copy
   * that has filled the disk is thus deleted when its reassignment is cancelled.
   */
  default Optional<TopologySnapshot> latestSnapshot() {
    return snapshot();
  }

  /**
   * Commits a command through the controller quorum. After an exception, the outcome is unknown.
   */
  void submit(TopologyCommand command) throws IOException, InterruptedException;

  /** Stops all local brokers except these, and blocks until they no longer write to their files. */
  void stopAllExcept(Set<Integer> brokers);

  /**
   * Updates the Raft links to match the assignments, then starts those of the given brokers that
   * are new on this node.
   *
   * @param standby those of the brokers that must neither vote nor acknowledge entries
   */
  void startBrokers(Set<Integer> brokers, Set<Integer> standby, List<BrokerAssignment> assignments);

  /** Returns whether a broker is running on its assigned node with all replicas in sync. */
  boolean isInSync(int broker);

  /** Like {@link #isInSync}, for an assignment to another node that may not be persisted yet. */
  boolean isInSyncAt(BrokerName name, BrokerAssignment assignment);

  /**
   * Serves files to the target of a reassignment.
   *
   * @return an action that stops serving them
   */
  Runnable serveFiles(Reassignment reassignment, TransferSource source);

  /** Returns the disk reserve and the counters for incoming copies. */
  CopyContext copies();

  /** Connects to the source node of a reassignment. */
  TransferSource connect(Reassignment reassignment) throws IOException;

  /**
   * Returns the split checkpoints of a parent broker's local replica, and ensures that the replica
   * never replays the entries that they cover.
   *
   * @param brokerCount the number of brokers after the split
   * @throws IOException if the replica has not created them after a short wait
   */
  SplitCheckpoints splitCheckpoints(int broker, int group, int brokerCount) throws IOException;
}
