package io.ottla.replication.transport;

import io.ottla.replication.replica.GroupReplica;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerRpc;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * One broker's end of the transport, in the broker's own process. Thread-safe.
 *
 * <p>A call between brokers of this process runs on the caller's thread inside the target's server.
 * A broker that has left the network neither calls nor is called, even if its server still runs.
 */
public final class LinkRpc implements RaftServerRpc, TransportEnd {
  private final RpcType type;
  private final ClusterNetwork network;
  private final RaftServer server;
  private final Map<RaftGroupId, LocalReplica> open = new ConcurrentHashMap<>();
  private volatile boolean connected;

  LinkRpc(RpcType type, ClusterNetwork network, RaftServer server) {
    this.type = type;
    this.network = network;
    this.server = server;
  }

  boolean isConnected() {
    return connected;
  }

  /**
   * Returns another broker's end. Throws, as for a dead connection, if either broker has left the
   * network.
   */
  TransportEnd peer(RaftPeerId id) throws IOException {
    TransportEnd peer = network.end(id);
    if (!connected || peer == null) {
      throw new IOException("no connection from " + server.getId() + " to " + id);
    }
    return peer;
  }

  /** Lets other brokers call this broker's replica of a group, once it has been started. */
  public void open(RaftGroupId group, GroupReplica replica) {
    open.put(group, new LocalReplica(this, group, replica));
  }

  /** Ends all calls to this broker's replica of a group, which is about to be closed. */
  public void close(RaftGroupId group) {
    LocalReplica closed = open.remove(group);
    if (closed != null) {
      closed.close();
    }
  }

  @Override
  public LocalReplica link(RaftGroupId group) throws IOException {
    LocalReplica replica = open.get(group);
    if (replica == null) {
      throw new IOException("no replica of " + group + " on " + server.getId());
    }
    return replica;
  }

  /** Does nothing: {@link #close(RaftGroupId)} has closed the links when the replica went out. */
  @Override
  public void endLinks(RaftGroupId group) {}

  /** This broker's replica of a group, while it takes part and can be called; empty otherwise. */
  Optional<GroupReplica> connectedReplica(RaftGroupId group) {
    return connected
        ? Optional.ofNullable(open.get(group)).map(LocalReplica::replica)
        : Optional.empty();
  }

  /** Returns whether this replica can still be called, so that its replies still arrive. */
  boolean reaches(RaftGroupId group, LocalReplica replica) {
    return connected && open.get(group) == replica;
  }

  ClusterNetwork network() {
    return network;
  }

  @Override
  public RaftPeerId id() {
    return server.getId();
  }

  private TransportEnd target(RaftRpcRequestProto request) throws IOException {
    return peer(RaftPeerId.valueOf(request.getReplyId()));
  }

  /**
   * Asks another member for a vote, if the vote guard admits it. The votes are noted soon after.
   * Every vote that counts is durable. So is the candidate's vote for itself, which is written
   * before it asks others.
   */
  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
    LocalReplica candidate = open.get(group);
    if (candidate != null) {
      candidate.replica().pulse().asksForVote();
    }
    TransportEnd target = target(request.getServerRequest());
    admit(request, target.id());
    if (request.getPreVote()) {
      return target.vote(request);
    }
    network.forceVote(group, id());
    RequestVoteReplyProto reply = target.vote(request);
    network.voted(group, id());
    return reply;
  }

  /** Throws if this vote must not be given, as far as the members in this process tell. */
  private void admit(RequestVoteRequestProto request, RaftPeerId voter) throws IOException {
    RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
    RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
    if (request.getPreVote()) {
      network.requireNoLeader(group, candidate, request.getCandidateTerm());
    }
    network.admitVote(group, candidate, voter, TermIndex.valueOf(request.getCandidateLastEntry()));
  }

  @Override
  public RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
    RequestVoteReplyProto reply = server.requestVote(request);
    if (!request.getPreVote()) {
      RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
      if (reply.getServerReply().getSuccess()) {
        network.forceVote(group, id());
      }
      network.voted(group, id());
    }
    return reply;
  }

  /**
   * Answers a candidate on another machine. Its own vote guard knows only the members there, so the
   * guard here is asked as well.
   */
  public RequestVoteReplyProto voteForDistant(RequestVoteRequestProto request) throws IOException {
    requireConnected();
    admit(request, id());
    return vote(request);
  }

  private void requireConnected() throws IOException {
    if (!connected) {
      throw new IOException(id() + " has left the network");
    }
  }

  @Override
  public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request)
      throws IOException {
    throw new IOException("entries are sent by " + StopAndWaitAppender.class.getSimpleName());
  }

  @Override
  public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
      throws IOException {
    return target(request.getServerRequest()).stand(request);
  }

  @Override
  public StartLeaderElectionReplyProto stand(StartLeaderElectionRequestProto request)
      throws IOException {
    requireConnected();
    return server.startLeaderElection(request);
  }

  /** Always throws. Snapshots are never sent, because a replica behind the purge is rebuilt. */
  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
      throws IOException {
    throw new IOException("snapshots are not installed over the transport");
  }

  @Override
  public void start() {
    connected = true;
    network.join(this);
  }

  @Override
  public void close() {
    connected = false;
    network.leave(this);
    open.values().forEach(LocalReplica::close);
  }

  @Override
  public @Nullable InetSocketAddress getInetSocketAddress() {
    return null;
  }

  @Override
  public RpcType getRpcType() {
    return type;
  }

  @Override
  public void addRaftPeers(Collection<RaftPeer> peers) {}

  @Override
  public void handleException(RaftPeerId serverId, Exception exception, boolean reconnect) {}
}
