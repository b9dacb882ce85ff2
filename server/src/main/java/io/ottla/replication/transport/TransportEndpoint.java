package io.ottla.replication.transport;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * The Ratis transport endpoint of a local or remote broker, as called by the other brokers of its
 * cluster. Thread-safe.
 */
public interface TransportEndpoint {
  RaftPeerId id();

  /**
   * Returns a link to the broker's replica of a group, for use by one leader. Never blocks.
   *
   * @throws IOException if the replica is known to be unavailable
   */
  ReplicaLink link(RaftGroupId group) throws IOException;

  /**
   * Closes all links to the broker's replica of a group, invalidating in-flight replies. Called
   * when the replica is known to have stopped.
   */
  void closeLinks(RaftGroupId group);

  /** Requests a vote from the broker. A granted vote is durable when this method returns. */
  RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException;

  /**
   * Makes the broker's replica start an election immediately, for a leadership transfer or fast
   * failover.
   */
  StartLeaderElectionReplyProto startElection(StartLeaderElectionRequestProto request)
      throws IOException;
}
