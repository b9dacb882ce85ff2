package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.result.ServiceError;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.MetadataStateMachine;
import io.ottla.state.metadata.Rollback;
import io.ottla.state.partition.PartitionListener;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The operations that differ between single-node and multi-node clusters. There are no default
 * methods, so that an implementation cannot skip a leadership confirmation by accident.
 * Thread-safe.
 */
public interface ClusterMode {
  boolean isMultiNode();

  BrokerLocator locator();

  MetadataGroup metadata();

  /** Implements {@link ServingCluster#rollbacks}. */
  List<Rollback> rollbacks();

  /** Returns a group, wherever its leader is. Group 0 is the metadata group. */
  ReplicationGroup group(int number);

  /** Returns whether the leader of the metadata group is in this process. */
  boolean hasLocalMetadataLeader();

  /** Creates a data group and starts its accumulator. */
  ClusterDataGroup newDataGroup(GroupSpec spec);

  /** Creates the state machine of a local replica of the metadata group. */
  MetadataStateMachine newMetadataStateMachine();

  /** Returns a listener that notifies {@code local} and any readers on other nodes. */
  PartitionListener partitionListener(int group, PartitionListener local);

  /** Subscribes the cluster, and any other nodes, to the leadership changes of a group. */
  void addLeadershipListeners(GroupSpec spec);

  /** Starts the brokers that belong in this process. */
  void start();

  /** Called after each change of the metadata or of a leader. Does not block. */
  void notifyChange();

  /** Returns the maximum number of replicas of one group in this process. */
  int localReplicasPerGroup();

  /**
   * Returns the limits that each node with a broker has memory for, or empty for an unreachable
   * node.
   *
   * @param local the limits that this node has memory for
   */
  List<Optional<StateLimits>> proposedLimits(StateLimits local);

  /** Returns whether there is metadata to display. It may lag behind a remote leader. */
  boolean hasView();

  /** Implements {@link ServingCluster#historyId}. */
  UUID historyId();

  /** Returns how many recoveries of a cell have rolled the metadata back. Never blocks. */
  int metadataRecoveryCount();

  /** Implements {@link ServingCluster#isViewCurrent} while no recovery is pending. */
  boolean isViewCurrent();

  /**
   * Returns whether an item found in the view may be used without a read barrier. A restarted node
   * first needs one barrier, because its view may show a topic with too few partitions.
   */
  boolean trustsCachedView();

  /** Implements {@link ServingCluster#awaitCurrentView}. */
  boolean awaitCurrentView();

  /** Implements {@link ServingCluster#readBarrierError}. */
  Optional<ServiceError> readBarrierError();

  /** Implements {@link ServingCluster#confirmLeaders}. */
  boolean confirmLeaders(Duration maxAge) throws InterruptedException;

  /**
   * Waits until the local view shows a committed command. Other nodes are notified only of
   * alterations and deletions; they discover new items through a read barrier.
   */
  void awaitVisible(MetadataCommand command);

  /** Implements {@link ServingCluster#isController}. */
  boolean isController();

  /** Implements {@link ServingCluster#hasFinishedSplit}. */
  boolean hasFinishedSplit(int brokerCount);

  /** Stops splits and reassignments, so that the brokers and data groups no longer change. */
  void beginClose();

  /** Closes the local brokers. They first transfer leadership to other nodes, if there are any. */
  void closeBrokers();
}
