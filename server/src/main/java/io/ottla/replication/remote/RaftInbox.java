package io.ottla.replication.remote;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.JournalScan;
import io.ottla.replication.remote.PinnedSources.SourceLease;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerService;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.LinkRpc;
import io.ottla.replication.transport.LocalReplica;
import io.ottla.replication.transport.ReplicaSource;
import io.ottla.replication.transport.ReplicaSource.Needed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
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
 * Answers the calls of other machines to one broker of this process. Thread-safe.
 *
 * <p>Always true: all replies to entries over one connection come from the same replica, which
 * still took part when it replied.
 */
public final class RaftInbox implements PeerService {
  /** The longest request: the largest entry, and what Ratis writes around it. */
  private static final int LONGEST_BYTES = JournalScan.ENTRY_LIMIT_BYTES + 1024 * 1024;

  private static final long APPLY_LIMIT_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long LOOK_EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  private final ClusterNetwork network;
  private final int brokerId;
  private final PinnedSources sources = new PinnedSources();

  public RaftInbox(ClusterNetwork network, int brokerId) {
    this.network = network;
    this.brokerId = brokerId;
  }

  /** Returns the name of the service that answers for a broker. */
  public static String name(UUID clusterId, int brokerId) {
    return "replication/" + clusterId + "/" + brokerId;
  }

  @Override
  public int longestRequestBytes() {
    return LONGEST_BYTES;
  }

  /** Each entry of a leader is a call, and the caller's event waits for the answer. */
  @Override
  public boolean isBusy() {
    return true;
  }

  @Override
  public Answers connected() {
    return new InboxConnection();
  }

  private final class InboxConnection implements Answers {
    /** The replica that takes the entries of this connection; null before the first request. */
    private @Nullable LocalReplica taking;

    @Override
    public Frame answer(Frame request) throws IOException {
      LinkRpc here = network.here(brokerId);
      BrokerRpc call = BrokerRpc.of(request);
      return switch (call) {
        case VOTE ->
            call.frame(here.voteForDistant(RequestVoteRequestProto.parseFrom(request.body())));
        case STAND ->
            call.frame(here.stand(StartLeaderElectionRequestProto.parseFrom(request.body())));
        case APPEND, NOTICE -> call.frame(append(here, call, BrokerRpc.body(request, Long.BYTES)));
        case REPORT -> call.frame(report().toBytes());
        case REBUILD -> {
          rebuild(BrokerRpc.body(request, Integer.BYTES + 2 * Long.BYTES));
          yield call.frame(new byte[0]);
        }
        case SOURCE ->
            call.frame(source(BrokerRpc.body(request, 2 * Integer.BYTES + 2 * Long.BYTES + 1)));
        case READ -> call.frame(read(BrokerRpc.body(request, 2 * Integer.BYTES + 2 * Long.BYTES)));
        case RELEASE -> {
          sources.release(BrokerRpc.body(request, Long.BYTES).getLong());
          yield call.frame(new byte[0]);
        }
      };
    }

    private AppendEntriesReplyProto append(LinkRpc here, BrokerRpc call, ByteBuffer body)
        throws IOException {
      long leaderEnd = body.getLong();
      // The entries stay views on the frame, which nobody changes.
      CodedInputStream bytes = UnsafeByteOperations.unsafeWrap(body).newCodedInput();
      bytes.enableAliasing(true);
      AppendEntriesRequestProto request = AppendEntriesRequestProto.parseFrom(bytes);
      LocalReplica replica =
          here.link(ProtoUtils.toRaftGroupId(request.getServerRequest().getRaftGroupId()));
      if (call == BrokerRpc.APPEND && taking == null) {
        taking = replica;
      }
      if (call == BrokerRpc.APPEND && taking != replica) {
        throw new IOException("another replica has taken the place of the one that was called");
      }
      AppendEntriesReplyProto reply = replica.appendInTurn(request, leaderEnd);
      if (!replica.isOpen()) {
        throw new IOException("the replica was closed before its reply");
      }
      return reply;
    }
  }

  private BrokerLink broker() throws IOException {
    return network
        .broker(brokerId)
        .orElseThrow(() -> new IOException("broker " + brokerId + " does not run here now"));
  }

  private BrokerReport report() throws IOException {
    BrokerLink broker = broker();
    Map<Integer, ReplicaStatus> replicas = new HashMap<>();
    for (GroupSpec spec : network.groupsOf(brokerId)) {
      replicas.put(spec.number(), broker.status(spec.number()));
    }
    return new BrokerReport(broker.isStopping(), replicas);
  }

  private GroupSpec spec(int group) throws IOException {
    return network.groupsOf(brokerId).stream()
        .filter(spec -> spec.number() == group)
        .findAny()
        .orElseThrow(
            () -> new IOException("broker " + brokerId + " has no replica of group " + group));
  }

  private void rebuild(ByteBuffer body) throws IOException {
    int group = spec(body.getInt()).number();
    TermIndex lost = TermIndex.valueOf(body.getLong(), body.getLong());
    if (lost.equals(TermIndex.INITIAL_VALUE)) {
      broker().rebuildLagging(group);
    } else {
      broker().rebuildLost(group, lost);
    }
  }

  private byte[] source(ByteBuffer body) throws IOException {
    GroupSpec spec = spec(body.getInt());
    int forBroker = body.getInt();
    TermIndex journalEnd = TermIndex.valueOf(body.getLong(), body.getLong());
    boolean lost = body.get() != 0;
    if (lost) {
      journalEnd = AckWatermark.later(journalEnd, endAfterLateReplies(spec, forBroker));
    }
    Optional<ReplicaSource> found = broker().source(spec.number(), new Needed(journalEnd, lost));
    SourceLease lease = found.isPresent() ? sources.add(found.get()) : new SourceLease(0, 0);
    return ByteBuffer.allocate(Long.BYTES + Integer.BYTES)
        .putLong(lease.id())
        .putInt(lease.checkpointBytes())
        .array();
  }

  /**
   * Returns the last entry that a leader here can still count with the acks of a replica that is
   * lost. Its acks may be on their way yet. They count no more once the leader's links to it are
   * closed. A reply that was being counted just then is about an entry that was sent before. So
   * everything that is in the journal now must be in the copy. Waits a moment until it is applied.
   */
  private TermIndex endAfterLateReplies(GroupSpec spec, int lostBroker) throws IOException {
    RaftGroupId group = RaftGroupId.valueOf(spec.id());
    network.endLinks(lostBroker, group);
    TermIndex end = network.here(brokerId).link(group).journalEnd();
    long startedNanos = System.nanoTime();
    while (broker().status(spec.number()).appliedIndex() < end.getIndex()
        && System.nanoTime() - startedNanos < APPLY_LIMIT_NANOS) {
      LockSupport.parkNanos(LOOK_EVERY_NANOS);
    }
    return end;
  }

  private byte[] read(ByteBuffer body) throws IOException {
    try {
      Optional<ByteBuffer> piece =
          sources.read(body.getLong(), body.getInt(), body.getLong(), body.getInt());
      return piece.isEmpty()
          ? new byte[] {RemoteReplicaSource.BUSY}
          : ByteBuffer.allocate(1 + piece.get().remaining())
              .put(RemoteReplicaSource.READ)
              .put(piece.get())
              .array();
    } catch (NoSuchFileException e) {
      return new byte[] {RemoteReplicaSource.GONE};
    }
  }
}
