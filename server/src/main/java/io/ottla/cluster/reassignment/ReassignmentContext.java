package io.ottla.cluster.reassignment;

import io.ottla.cluster.placement.BrokerAssignment;
import io.ottla.cluster.placement.BrokerName;
import io.ottla.cluster.placement.Reassignment;
import io.ottla.cluster.placement.Topology;
import io.ottla.cluster.placement.TopologyCommand;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.partition.SplitCheckpoints;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** What moves need of the node on which they run, for one cluster. Thread-safe. */
public interface ReassignmentContext {
  /** A cluster and the topology after the entry of this index. It is durable on this node. */
  record AgreedHomes(long index, ClusterIdentity cluster, Topology topology) {
    List<BrokerName> brokers() {
      return cluster.brokers().stream()
          .map(broker -> new BrokerName(cluster.clusterId(), broker.id()))
          .toList();
    }
  }

  /** The number of this node. */
  int node();

  /** Returns the newest topology; empty while it does not know the cluster. */
  Optional<AgreedHomes> agreed();

  /** Has the nodes agree on a change. After an exception, it may or may not be made. */
  void submit(TopologyCommand change) throws IOException, InterruptedException;

  /** Stops all brokers here but these, and returns when their files stand still. */
  void stopAllBut(Set<Integer> brokers);

  /**
   * Speaks only with these homes from now on, and starts those of these brokers that were not here
   * before.
   */
  void run(Set<Integer> brokers, List<BrokerAssignment> homes);

  /** Returns whether a broker runs at its home, and has everything. */
  boolean isWhole(int broker);

  /** Offers files to the target of a move, until the result is run. */
  Runnable offer(Reassignment move, TransferSource offer);

  /** Connects with the offer of a move's source. */
  TransferSource connect(Reassignment move) throws IOException;

  /**
   * Returns the seeds that a parent's replica on this node has for a split. No start of that
   * replica goes back behind them any more.
   *
   * @param size the number of brokers after the split
   * @throws IOException if the replica does not have them within a moment
   */
  SplitCheckpoints seeds(int broker, int group, int size) throws IOException;
}
