package io.ottla.replication.transport;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.transport.ReplicaSource.Requirement;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The interface through which the brokers of a cluster call one another. Thread-safe.
 *
 * <p>A link to a broker in this process uses direct method calls. A link to a broker on another
 * node uses RPC.
 */
public interface BrokerLink {
  int brokerId();

  /** Returns whether the broker is on another node. */
  default boolean isRemote() {
    return false;
  }

  /**
   * Returns whether the broker is remote and has not responded for about a second. Never blocks.
   */
  default boolean isUnresponsive() {
    return false;
  }

  /** Returns the broker's recent sustained response latency, or zero if it responds quickly. */
  default Duration responseLatency() {
    return Duration.ZERO;
  }

  /**
   * Returns whether leadership must not be transferred to the broker, because it is shutting down
   * or is on another node that cannot serve clients.
   */
  boolean declinesLeadership();

  /**
   * Returns whether the broker's disk is below its reserve, in which case another broker should be
   * the leader. False if the broker is unreachable.
   */
  boolean isLowOnSpace();

  /**
   * Returns the {@link ClusterNetwork#brokenLinkCount} of the broker's node, or 0 if the broker is
   * unreachable.
   */
  int brokenLinkCount();

  /**
   * Returns the status of the broker's replica of a group, or {@link ReplicaStatus#ABSENT} if it is
   * not running or unreachable.
   */
  ReplicaStatus status(int group);

  /**
   * Pins a checkpoint from which another broker's replica can be rebuilt. May block while the
   * checkpoint is taken.
   *
   * @return a source that the caller must close, or empty if no checkpoint satisfies the
   *     requirement
   */
  Optional<ReplicaSource> openSource(int group, Requirement requirement) throws IOException;

  /**
   * Requests a rebuild of the broker's replica because the leader has purged the next entry it
   * needs. The replica continues to vote until the copy is complete.
   */
  void rebuildLagging(int group);

  /**
   * Stops and rebuilds the broker's replica if it is missing the given entry, which it acked. Does
   * nothing if the replica has the entry, since the request may be stale.
   */
  void rebuildIfMissing(int group, TermIndex acked);

  /**
   * Blocks until the latest vote of the broker's replica is durable. Supported only for local
   * brokers.
   */
  void syncVote(GroupSpec spec) throws IOException;

  /**
   * Notifies the broker that its replica has voted, so that the ack watermark is updated promptly.
   * Supported only for local brokers.
   */
  void onVoted(GroupSpec spec);
}
