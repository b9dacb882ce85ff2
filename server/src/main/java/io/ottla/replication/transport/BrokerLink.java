package io.ottla.replication.transport;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.transport.ReplicaSource.Needed;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.apache.ratis.server.protocol.TermIndex;

/**
 * The link through which the other brokers of a cluster reach one broker. Thread-safe.
 *
 * <p>For a broker in this process, a call is a method call. A broker on another machine has a link
 * of another kind.
 */
public interface BrokerLink {
  int brokerId();

  /** Returns whether the broker is on another machine. */
  default boolean isDistant() {
    return false;
  }

  /** The time that the broker's slow answers have taken lately; zero while it answers quickly. */
  default Duration answerTime() {
    return Duration.ZERO;
  }

  /**
   * Returns whether the broker is about to end in good order. Nobody may hand it a leadership then.
   */
  boolean isStopping();

  /** The current status of the broker's replica of a group. */
  ReplicaStatus status(int group);

  /**
   * Pins a checkpoint from which another broker's replica may be rebuilt. Returns empty while no
   * checkpoint has what is needed.
   */
  Optional<ReplicaSource> source(int group, Needed needed) throws IOException;

  /**
   * Makes the broker rebuild its replica, because the leader has purged the entry that the replica
   * needs next. The replica votes until the copy is complete.
   */
  void rebuildLagging(int group);

  /**
   * Makes the broker take its replica out at once and rebuild it, if the replica has lost an entry
   * that it acked. If the replica has the entry, nothing happens, since this call may come late.
   */
  void rebuildLost(int group, TermIndex acked);

  /**
   * Makes the latest vote of the broker's replica durable before it returns. Called only in the
   * broker's own process.
   */
  void forceVote(GroupSpec spec) throws IOException;

  /**
   * Tells the broker that its replica has voted, so that the vote is noted soon. Called only in the
   * broker's own process.
   */
  void voted(GroupSpec spec);
}
