package io.ottla.replication.transport;

import io.ottla.replication.replica.GroupReplica;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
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
import org.apache.ratis.util.ElectionPolicy;
import org.apache.ratis.util.ProtoUtils;
import org.apache.ratis.util.function.CheckedSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The Ratis transport endpoint of a local broker. Thread-safe.
 *
 * <p>A call between two local brokers invokes the target's server directly on the caller's thread.
 * A broker that has left the network can neither send nor receive, even if its server is still
 * running.
 */
public final class LinkRpc implements RaftServerRpc, TransportEndpoint, ElectionPolicy {
  private final RpcType type;
  private final ClusterNetwork network;
  private final RaftServer server;
  private final Map<RaftGroupId, LocalReplica> replicas = new ConcurrentHashMap<>();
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
   * Returns another broker's endpoint.
   *
   * @throws IOException if either broker has left the network, as a broken connection would
   */
  TransportEndpoint peer(RaftPeerId id) throws IOException {
    TransportEndpoint peer = network.endpoint(id);
    if (!connected || peer == null) {
      throw new IOException("no connection from " + server.getId() + " to " + id);
    }
    return peer;
  }

  /** Makes a started replica reachable by other brokers. */
  public void open(RaftGroupId group, GroupReplica replica) {
    replicas.put(group, new LocalReplica(this, group, replica));
  }

  /**
   * Makes a group's replica unreachable and aborts its pending calls. Called before the replica is
   * closed.
   */
  public void close(RaftGroupId group) {
    LocalReplica replica = replicas.remove(group);
    if (replica != null) {
      replica.close();
    }
  }

  @Override
  public LocalReplica link(RaftGroupId group) throws IOException {
    LocalReplica replica = replicas.get(group);
    if (replica == null) {
      throw new IOException("no replica of " + group + " on " + server.getId());
    }
    return replica;
  }

  /**
   * Does nothing, because {@link #close(RaftGroupId)} closed the links when the replica stopped.
   */
  @Override
  public void closeLinks(RaftGroupId group) {}

  /**
   * Returns this broker's replica of a group, or empty if it is not running or the broker is
   * disconnected.
   */
  Optional<GroupReplica> connectedReplica(RaftGroupId group) {
    return connected
        ? Optional.ofNullable(replicas.get(group)).map(LocalReplica::replica)
        : Optional.empty();
  }

  /**
   * Returns whether the given replica instance is still reachable, so that its replies are valid.
   */
  boolean isReachable(RaftGroupId group, LocalReplica replica) {
    return connected && replicas.get(group) == replica;
  }

  ClusterNetwork network() {
    return network;
  }

  @Override
  public RaftPeerId id() {
    return server.getId();
  }

  private TransportEndpoint target(RaftRpcRequestProto request) throws IOException {
    return peer(RaftPeerId.valueOf(request.getReplyId()));
  }

  @Override
  public boolean mayStartElection(RaftGroupId group) {
    Duration timeout =
        Duration.ofMillis(RaftSettings.baseElectionTimeoutMs(server.getProperties()));
    return connectedReplica(group)
        .filter(replica -> network.candidateSelector().mayStartElection(replica, timeout))
        .isPresent();
  }

  /**
   * Requests a vote from another member if the vote guard allows it. Every vote is durable before
   * it is counted, and the candidate's own vote is durable before the request is sent. The ack
   * watermarks are updated shortly afterwards.
   */
  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
    LocalReplica candidate = replicas.get(group);
    if (candidate != null) {
      candidate.replica().progress().onVoteRequested();
      network.idleTracker().markActive();
    }
    TransportEndpoint target = target(request.getServerRequest());
    checkVoteAllowed(request, target.id());
    if (request.getPreVote()) {
      return target.vote(request);
    }
    network.syncVote(group, id());
    RequestVoteReplyProto reply = target.vote(request);
    network.onVoted(group, id());
    return reply;
  }

  /** Throws if the state of the local members does not allow this vote. */
  private void checkVoteAllowed(RequestVoteRequestProto request, RaftPeerId voter)
      throws IOException {
    RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
    RaftPeerId candidate = RaftPeerId.valueOf(request.getServerRequest().getRequestorId());
    if (request.getPreVote()) {
      network.requireNoLeader(group, candidate, request.getCandidateTerm());
    }
    network.checkVoteAllowed(
        group, candidate, voter, TermIndex.valueOf(request.getCandidateLastEntry()));
  }

  @Override
  public RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
    RequestVoteReplyProto reply =
        callReplica(request.getServerRequest(), () -> server.requestVote(request));
    if (!request.getPreVote()) {
      RaftGroupId group = ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId());
      if (reply.getServerReply().getSuccess()) {
        network.syncVote(group, id());
      }
      network.onVoted(group, id());
    }
    return reply;
  }

  /**
   * Handles a vote request from a remote candidate. The candidate's vote guard covers only the
   * members on its node, so the local guard is checked as well.
   *
   * <p>The reply does not reveal an empty journal, which Ratis would take for a lost one and ignore
   * the vote. A replica that has lost its journal never runs, and the recovery of a cell needs the
   * vote of an empty one.
   */
  public RequestVoteReplyProto handleRemoteVoteRequest(RequestVoteRequestProto request)
      throws IOException {
    requireConnected();
    checkVoteAllowed(request, id());
    RequestVoteReplyProto reply = vote(request);
    return reply.getLastEntry().getIndex() < 0 ? reply.toBuilder().clearLastEntry().build() : reply;
  }

  private void requireConnected() throws IOException {
    if (!connected) {
      throw new IOException(id() + " has left the network");
    }
  }

  @Override
  public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request)
      throws IOException {
    throw new IOException(
        "entries must be sent through " + StopAndWaitAppender.class.getSimpleName());
  }

  @Override
  public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
      throws IOException {
    return target(request.getServerRequest()).startElection(request);
  }

  @Override
  public StartLeaderElectionReplyProto startElection(StartLeaderElectionRequestProto request)
      throws IOException {
    requireConnected();
    return callReplica(request.getServerRequest(), () -> server.startLeaderElection(request));
  }

  /** Makes a call to Ratis, which throws an unchecked exception if the replica closes meanwhile. */
  private <T> T callReplica(RaftRpcRequestProto request, CheckedSupplier<T, IOException> call)
      throws IOException {
    try {
      return call.get();
    } catch (IllegalStateException e) {
      RaftGroupId group = ProtoUtils.toRaftGroupId(request.getRaftGroupId());
      if (connectedReplica(group).isPresent()) {
        throw e;
      }
      throw new IOException(id() + " has closed its replica of " + group, e);
    }
  }

  /**
   * Always throws. A replica that needs purged entries is rebuilt instead of receiving a snapshot.
   */
  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
      throws IOException {
    throw new IOException("this transport does not support snapshot installation");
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
    replicas.values().forEach(LocalReplica::close);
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
