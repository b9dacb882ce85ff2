package io.ottla.replication.transport;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * One broker's end of Ratis' transport, as the other brokers of its cluster call it. The broker is
 * in this process or on another machine. Thread-safe.
 */
public interface TransportEnd {
  RaftPeerId id();

  /**
   * Returns a link to the broker's replica of a group, for one leader. Never blocks. Throws if
   * there is no such replica, as far as is known here.
   */
  ReplicaLink link(RaftGroupId group) throws IOException;

  /**
   * Closes all links to the broker's replica of a group. No reply that is on its way counts any
   * more. Called when the replica is known to be out.
   */
  void endLinks(RaftGroupId group);

  /** Asks for a vote. A vote that is given is durable when this returns. */
  RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException;

  /** Makes the broker's replica stand for election, because its leader hands over to it. */
  StartLeaderElectionReplyProto stand(StartLeaderElectionRequestProto request) throws IOException;
}
