package io.ottla.replication.remote;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.JournalScan;
import io.ottla.replication.remote.BrokerRpc.ChunkRequest;
import io.ottla.replication.remote.BrokerRpc.RebuildRequest;
import io.ottla.replication.remote.BrokerRpc.SourceRequest;
import io.ottla.replication.remote.PinnedSources.SourceLease;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.LinkRpc;
import io.ottla.replication.transport.LocalReplica;
import io.ottla.replication.transport.ReplicaSource;
import io.ottla.replication.transport.ReplicaSource.Requirement;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/**
 * Handles the RPCs that other nodes send to one local broker. Thread-safe.
 *
 * <p>Invariant: all append replies on a connection come from the same replica instance, which was
 * still running when it replied.
 */
public final class RaftInbox implements PeerService {
  /** Maximum request size: the largest entry plus the overhead of the Ratis request. */
  private static final int MAX_REQUEST_BYTES = JournalScan.MAX_ENTRY_BYTES + 1024 * 1024;

  private static final long APPLY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long POLL_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final ClusterNetwork network;
  private final int brokerId;
  private final PinnedSources sources = new PinnedSources();

  public RaftInbox(ClusterNetwork network, int brokerId) {
    this.network = network;
    this.brokerId = brokerId;
  }

  /** Returns the name under which a broker's inbox is registered with the peer server. */
  public static String serviceName(UUID clusterId, int brokerId) {
    return "replication/" + clusterId + "/" + brokerId;
  }

  @Override
  public int maxRequestBytes() {
    return MAX_REQUEST_BYTES;
  }

  /**
   * Returns true, because every replicated entry is a call whose latency delays a client request.
   */
  @Override
  public boolean usesPlatformThreads() {
    return true;
  }

  @Override
  public String requestType(Frame request) throws IOException {
    return switch (BrokerRpc.of(request)) {
      case APPEND -> "append";
      case HEARTBEAT -> "heartbeat";
      default -> OTHER_REQUEST;
    };
  }

  @Override
  public ConnectionHandler newHandler() {
    return new InboxConnection();
  }

  /** See {@link QuiescentGroup} for the format. */
  @Override
  public ByteBuffer handleHeartbeat(ByteBuffer request, Executor background) throws IOException {
    LinkRpc endpoint = network.requireLocalEndpoint(brokerId);
    List<QuiescentGroup> groups = QuiescentGroup.LIST_CODEC.decode(request);
    byte[] report = BrokerReport.CODEC.encode(report());
    ByteBuffer response = ByteBuffer.allocate(groups.size() + report.length);
    for (QuiescentGroup group : groups) {
      response.put((byte) (tryRepeatHeartbeat(endpoint, group, background) ? 1 : 0));
    }
    return response.put(report).flip();
  }

  private boolean tryRepeatHeartbeat(LinkRpc endpoint, QuiescentGroup group, Executor background) {
    try {
      network.voteGuard().requireNotStandby(brokerId);
      LocalReplica replica = endpoint.link(RaftGroupId.valueOf(group.id()));
      return replica.heartbeatRepeater().tryRepeat(group.lastEntry(), background);
    } catch (IOException e) {
      return false; // The leader's own heartbeat will receive the error.
    }
  }

  private final class InboxConnection implements ConnectionHandler {
    /** The replica that receives this connection's entries, or null before the first append. */
    private @Nullable LocalReplica boundReplica;

    @Override
    public CompletableFuture<Frame> handleAsync(Frame request) throws IOException {
      BrokerRpc rpc = BrokerRpc.of(request);
      return rpc == BrokerRpc.APPEND || rpc == BrokerRpc.HEARTBEAT
          ? append(rpc, BrokerRpc.body(request, Long.BYTES))
          : CompletableFuture.completedFuture(handle(request));
    }

    @Override
    public Frame handle(Frame request) throws IOException {
      LinkRpc endpoint = network.requireLocalEndpoint(brokerId);
      BrokerRpc rpc = BrokerRpc.of(request);
      return switch (rpc) {
        case VOTE ->
            rpc.frame(
                endpoint.handleRemoteVoteRequest(
                    RequestVoteRequestProto.parseFrom(request.body())));
        case START_ELECTION ->
            rpc.frame(
                endpoint.startElection(StartLeaderElectionRequestProto.parseFrom(request.body())));
        case APPEND, HEARTBEAT -> throw new IllegalStateException("appends are asynchronous");
        case REPORT -> rpc.frame(BrokerReport.CODEC.encode(report()));
        case REBUILD -> {
          rebuild(RebuildRequest.CODEC.decode(request.body()));
          yield rpc.frame(new byte[0]);
        }
        case OPEN_SOURCE -> rpc.frame(openSource(SourceRequest.CODEC.decode(request.body())));
        case READ, CHECKSUM -> rpc.frame(read(rpc, ChunkRequest.CODEC.decode(request.body())));
        case RELEASE -> {
          sources.release(BrokerRpc.body(request, Long.BYTES).getLong());
          yield rpc.frame(new byte[0]);
        }
      };
    }

    private CompletableFuture<Frame> append(BrokerRpc rpc, ByteBuffer body) throws IOException {
      LinkRpc endpoint = network.requireLocalEndpoint(brokerId);
      network.voteGuard().requireNotStandby(brokerId);
      long leaderLastIndex = body.getLong();
      // Avoid a copy: the entries alias the frame's buffer, which is never modified.
      CodedInputStream input = UnsafeByteOperations.unsafeWrap(body).newCodedInput();
      input.enableAliasing(true);
      AppendEntriesRequestProto request = AppendEntriesRequestProto.parseFrom(input);
      LocalReplica replica =
          endpoint.link(ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId()));
      if (rpc == BrokerRpc.APPEND && boundReplica == null) {
        boundReplica = replica;
      }
      if (rpc == BrokerRpc.APPEND && boundReplica != replica) {
        throw new IOException("the replica for this connection has been replaced");
      }
      return replica
          .appendSerially(request, leaderLastIndex)
          .thenApply(reply -> toResponse(rpc, replica, reply));
    }

    private static Frame toResponse(
        BrokerRpc rpc, LocalReplica replica, AppendEntriesReplyProto reply) {
      try {
        if (!replica.isOpen()) {
          throw new IOException("the replica was closed before it replied");
        }
        return rpc.frame(reply);
      } catch (IOException e) {
        throw new CompletionException(e);
      }
    }
  }

  private BrokerLink broker() throws IOException {
    return network
        .broker(brokerId)
        .orElseThrow(() -> new IOException("broker " + brokerId + " is not running on this node"));
  }

  private BrokerReport report() throws IOException {
    BrokerLink broker = broker();
    Map<Integer, ReplicaStatus> replicas = new HashMap<>();
    for (GroupSpec spec : network.groupsOf(brokerId)) {
      replicas.put(spec.number(), broker.status(spec.number()));
    }
    return new BrokerReport(
        broker.declinesLeadership() || !network.canServe(),
        broker.isLowOnSpace(),
        broker.brokenLinkCount(),
        replicas);
  }

  private GroupSpec spec(int group) throws IOException {
    return network.groupsOf(brokerId).stream()
        .filter(spec -> spec.number() == group)
        .findAny()
        .orElseThrow(
            () -> new IOException("broker " + brokerId + " has no replica of group " + group));
  }

  private void rebuild(RebuildRequest request) throws IOException {
    int group = spec(request.group()).number();
    TermIndex lostEntry = TermIndex.valueOf(request.term(), request.index());
    if (lostEntry.equals(TermIndex.INITIAL_VALUE)) {
      broker().rebuildLagging(group);
    } else {
      broker().rebuildIfMissing(group, lostEntry);
    }
  }

  private byte[] openSource(SourceRequest request) throws IOException {
    GroupSpec spec = spec(request.group());
    TermIndex journalEnd = TermIndex.valueOf(request.term(), request.index());
    if (request.mayHaveAckedMore()) {
      journalEnd = AckWatermark.max(journalEnd, fenceLateAcks(spec, request.brokerId()));
    }
    Optional<ReplicaSource> source =
        broker().openSource(spec.number(), new Requirement(journalEnd, request.mayHaveAckedMore()));
    SourceLease lease = source.isPresent() ? sources.add(source.get()) : new SourceLease(0, 0);
    return SourceLease.CODEC.encode(lease);
  }

  /**
   * Fences the in-flight acks of a replica that has lost data, and returns the last entry that a
   * local leader could still commit with that replica's acks.
   *
   * <p>Closing the links invalidates in-flight acks. An ack that is being processed concurrently
   * refers to an entry that was sent earlier, so the copy must cover everything currently in the
   * journal. Waits briefly for those entries to be applied.
   */
  private TermIndex fenceLateAcks(GroupSpec spec, int brokerWithDataLoss) throws IOException {
    RaftGroupId group = RaftGroupId.valueOf(spec.id());
    network.closeLinks(brokerWithDataLoss, group);
    TermIndex lastEntry = network.requireLocalEndpoint(brokerId).link(group).journalEnd();
    long startedNanos = System.nanoTime();
    while (broker().status(spec.number()).appliedIndex() < lastEntry.getIndex()
        && System.nanoTime() - startedNanos < APPLY_TIMEOUT_NANOS) {
      LockSupport.parkNanos(POLL_INTERVAL_NANOS);
    }
    return lastEntry;
  }

  private byte[] read(BrokerRpc rpc, ChunkRequest request) throws IOException {
    try {
      Optional<ByteBuffer> chunk =
          rpc == BrokerRpc.READ
              ? sources.read(
                  request.leaseId(),
                  request.fileNumber(),
                  request.positionBytes(),
                  request.maxBytes())
              : sources.checksum(
                  request.leaseId(),
                  request.fileNumber(),
                  request.positionBytes(),
                  request.maxBytes());
      return chunk.isEmpty()
          ? new byte[] {RemoteReplicaSource.STATUS_BUSY}
          : ByteBuffer.allocate(1 + chunk.get().remaining())
              .put(RemoteReplicaSource.STATUS_OK)
              .put(chunk.get())
              .array();
    } catch (NoSuchFileException e) {
      return new byte[] {RemoteReplicaSource.STATUS_FILE_MISSING};
    }
  }
}
