package io.ottla.replication.remote;

import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.rpc.Frame;
import io.ottla.replication.rpc.PeerClient;
import io.ottla.replication.rpc.PeerLatency;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.ReplicaLink;
import io.ottla.replication.transport.ReplicaSource;
import io.ottla.replication.transport.ReplicaSource.Needed;
import io.ottla.replication.transport.TransportEnd;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The link to a broker on another machine. Thread-safe.
 *
 * <p>A virtual thread asks the broker five times a second for its state, so {@link #status} never
 * waits for the network. A broker that has not answered for a second counts as absent, or for
 * longer if its last answer was slow.
 */
public final class RemoteLink implements BrokerLink, TransportEnd, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RemoteLink.class);
  private static final Duration CALL_LIMIT = Duration.ofSeconds(1);
  private static final long ASK_EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
  private static final long REPORT_HOLDS_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The pause after a failure before the next connection is tried. */
  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  /** A leader sends heartbeats more often than that, so what is idle for longer has no leader. */
  private static final long ABANDONED_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** So many answers in a row must be slow, so that a process that stood still is not slow. */
  private static final int SLOW_ANSWERS = 3;

  private final ClusterNetwork network;
  private final int ownBrokerId;
  private final int brokerId;
  private final PeerClient client;
  private final Duration replyLimit;
  private final LeaderLoss loss;
  private final Set<RemoteReplica> replicas = ConcurrentHashMap.newKeySet();
  private final PeerLatency reports = new PeerLatency(SLOW_ANSWERS);

  /** Votes wait for the other broker's disk, so they may be slow between quick reports. */
  private final PeerLatency votes = new PeerLatency(SLOW_ANSWERS);

  private volatile LastReport heard = new LastReport(BrokerReport.NONE, System.nanoTime());
  private volatile long failedNanos = System.nanoTime() - PAUSE_NANOS;
  private volatile boolean closed;

  /** The time at which the last quick report came. */
  private volatile long awakeNanos = System.nanoTime();

  private record LastReport(BrokerReport report, long holdsUntilNanos) {}

  private RemoteLink(
      ClusterNetwork network,
      int ownBrokerId,
      int brokerId,
      PeerClient client,
      Duration replyLimit) {
    this.network = network;
    this.ownBrokerId = ownBrokerId;
    this.brokerId = brokerId;
    this.client = client;
    this.replyLimit = replyLimit;
    this.loss = new LeaderLoss(network, ownBrokerId, brokerId);
  }

  /**
   * Makes a broker on another machine known to the broker here.
   *
   * @param client the client of the broker's {@link RaftInbox}; the link closes it
   * @param replyLimit the time after which entries without a reply are sent again
   */
  public static RemoteLink connect(
      ClusterNetwork network,
      int ownBrokerId,
      int brokerId,
      PeerClient client,
      Duration replyLimit) {
    RemoteLink link = new RemoteLink(network, ownBrokerId, brokerId, client, replyLimit);
    network.connect(link, link);
    Thread.ofVirtual().name("broker-report-" + brokerId).start(link::listen);
    return link;
  }

  private void listen() {
    while (!closed) {
      if (!hasReported()) {
        // The connection may have ended with a process whose successor listens already.
        hasReported();
      }
      replicas.stream()
          .filter(each -> !each.isOpen() || each.idleNanos() > ABANDONED_NANOS)
          .forEach(this::drop);
      LockSupport.parkNanos(ASK_EVERY_NANOS);
    }
  }

  private boolean hasReported() {
    try {
      long begunNanos = System.nanoTime();
      Frame answer = client.call(BrokerRpc.REPORT.frame(new byte[0]), CALL_LIMIT);
      long now = System.nanoTime();
      reports.answered(begunNanos, now);
      if (now - begunNanos < ASK_EVERY_NANOS) {
        awakeNanos = now;
      }
      long untilNanos = now + REPORT_HOLDS_NANOS + 2 * (now - begunNanos);
      heard = new LastReport(BrokerReport.parse(bytes(answer)), untilNanos);
      loss.answered();
      return true;
    } catch (ConnectException e) {
      loss.refused();
    } catch (IOException | RuntimeException e) {
      LOG.debug("no report: broker={}", brokerId, e);
    }
    return false;
  }

  private static byte[] bytes(Frame answer) {
    ByteBuffer body = answer.body();
    byte[] bytes = new byte[body.remaining()];
    body.get(bytes);
    return bytes;
  }

  private void drop(RemoteReplica replica) {
    replica.close();
    replicas.remove(replica);
  }

  private BrokerReport report() {
    LastReport last = heard;
    boolean holds = System.nanoTime() - last.holdsUntilNanos() < 0;
    return holds ? last.report() : BrokerReport.NONE;
  }

  @Override
  public int brokerId() {
    return brokerId;
  }

  @Override
  public boolean isDistant() {
    return true;
  }

  @Override
  public Duration answerTime() {
    long now = System.nanoTime();
    return Collections.max(List.of(reports.at(now), votes.at(now)));
  }

  @Override
  public RaftPeerId id() {
    return network.peerId(brokerId);
  }

  @Override
  public boolean isStopping() {
    return report().stopping();
  }

  @Override
  public ReplicaStatus status(int group) {
    return report().replicas().getOrDefault(group, ReplicaStatus.ABSENT);
  }

  @Override
  public ReplicaLink link(RaftGroupId group) throws IOException {
    if (closed || System.nanoTime() - failedNanos < PAUSE_NANOS) {
      throw new IOException("broker " + brokerId + " could not be reached just now");
    }
    RemoteReplica replica =
        new RemoteReplica(client, group, replyLimit, () -> failedNanos = System.nanoTime());
    replicas.add(replica);
    return replica;
  }

  @Override
  public RequestVoteReplyProto vote(RequestVoteRequestProto request) throws IOException {
    long begunNanos = System.nanoTime();
    Frame answer = client.call(BrokerRpc.VOTE.frame(request), CALL_LIMIT);
    if (!request.getPreVote()) {
      // Only the wait beside quick reports counts. The rest may be a process that stood still.
      votes.answered(begunNanos, begunNanos + Math.max(0, awakeNanos - begunNanos));
    }
    return RequestVoteReplyProto.parseFrom(answer.body());
  }

  @Override
  public StartLeaderElectionReplyProto stand(StartLeaderElectionRequestProto request)
      throws IOException {
    return StartLeaderElectionReplyProto.parseFrom(
        client.call(BrokerRpc.STAND.frame(request), CALL_LIMIT).body());
  }

  @Override
  public void rebuildLagging(int group) {
    rebuild(group, TermIndex.INITIAL_VALUE);
  }

  @Override
  public void rebuildLost(int group, TermIndex acked) {
    rebuild(group, acked);
  }

  /** Asks on a thread of its own. If the call fails, the leader finds the same again. */
  private void rebuild(int group, TermIndex lost) {
    Frame request = BrokerRpc.REBUILD.frame(new byte[Integer.BYTES + 2 * Long.BYTES]);
    request.body().putInt(group).putLong(lost.getTerm()).putLong(lost.getIndex());
    Thread.startVirtualThread(
        () -> {
          try {
            var _ = client.call(request, CALL_LIMIT);
          } catch (IOException e) {
            LOG.debug("not told to rebuild: broker={} group={}", brokerId, group, e);
          }
        });
  }

  @Override
  public Optional<ReplicaSource> source(int group, Needed needed) throws IOException {
    byte[] request =
        ByteBuffer.allocate(2 * Integer.BYTES + 2 * Long.BYTES + 1)
            .putInt(group)
            .putInt(ownBrokerId)
            .putLong(needed.journalEnd().getTerm())
            .putLong(needed.journalEnd().getIndex())
            .put((byte) (needed.lost() ? 1 : 0))
            .array();
    return RemoteReplicaSource.open(
        client, brokerId, network.spec(group), BrokerRpc.SOURCE.frame(request));
  }

  @Override
  public void endLinks(RaftGroupId group) {
    replicas.stream().filter(each -> each.group().equals(group)).forEach(this::drop);
  }

  @Override
  public void forceVote(GroupSpec spec) {
    throw new IllegalStateException("each broker forces its own votes");
  }

  @Override
  public void voted(GroupSpec spec) {
    throw new IllegalStateException("each broker notes its own votes");
  }

  /** Makes the broker unknown here. */
  @Override
  public void close() {
    closed = true;
    network.disconnect(this, this);
    replicas.forEach(this::drop);
    client.close();
  }
}
