package io.ottla.cluster.forwarding;

import io.ottla.cluster.forwarding.LeaderRpc.RoundAnswer;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.RpcCodec;
import io.ottla.replication.rpc.RpcRequest;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Deque;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * The connections to the leader of one group in one term, on another node. Thread-safe.
 *
 * <p>Always true: a round is sent once. It counts as not appended only if no byte of it has left
 * this node, or if its leader says so.
 */
final class LeaderClient {
  private static final Duration ROUND_LIMIT = Duration.ofSeconds(15);
  private static final Duration LIMIT = Duration.ofSeconds(5);

  /**
   * A former leader gets this time for its last answers. It may be cut off, and never give them.
   */
  private static final long GRACE_MILLIS = 500;

  /** A connection that was idle for longer is checked before it gets a round. */
  private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int MOST_READS = 8;

  private final int node;
  private final Leadership leadership;
  private final LineOpener opener;
  private final Deque<IdleConnection> idle = new ConcurrentLinkedDeque<>();
  private final Set<PeerConnection> all = ConcurrentHashMap.newKeySet();
  private final Semaphore reads = new Semaphore(MOST_READS, true);
  private final Map<Thread, CompletableFuture<PeerConnection>> opening = new ConcurrentHashMap<>();
  private volatile boolean ended;

  interface LineOpener {
    PeerConnection open() throws IOException;
  }

  private record IdleConnection(PeerConnection connection, long sinceNanos) {}

  LeaderClient(int node, Leadership leadership, LineOpener opener) {
    this.node = node;
    this.leadership = leadership;
    this.opener = opener;
  }

  int node() {
    return node;
  }

  Leadership leadership() {
    return leadership;
  }

  ProposalOutcome submit(ByteBuffer payload) {
    PeerConnection connection;
    try {
      connection = take(true);
    } catch (IOException e) {
      return new ProposalOutcome.NotAppended("node " + node + " leads, and cannot be reached");
    }
    try {
      return RpcCodec.decodeResponse(
              RoundAnswer.class, call(connection, LeaderRpc.ROUND, payload, ROUND_LIMIT))
          .outcome();
    } catch (IOException e) {
      return new ProposalOutcome.Unknown(
          "node " + node + " leads, and did not say what became of it");
    }
  }

  /**
   * Makes a call that changes nothing. Reads take turns, so that a thousand readers do not open a
   * thousand connections.
   */
  <R> R ask(RpcRequest<R> request) throws IOException {
    try {
      if (!reads.tryAcquire(LIMIT.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new IOException("node " + node + " is busy");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
    try {
      return sendUnthrottled(request);
    } finally {
      reads.release();
    }
  }

  /**
   * Sends a read-only request outside the limit on concurrent reads. For long polls and read
   * barriers, which must neither occupy a permit nor wait for one.
   */
  <R> R sendUnthrottled(RpcRequest<R> request) throws IOException {
    ByteBuffer body = ByteBuffer.wrap(RpcCodec.encodeRequest(request));
    ByteBuffer response;
    try {
      response = call(take(false), LeaderRpc.REQUEST, body, LIMIT);
    } catch (EOFException | SocketException e) {
      // The leader may have closed a pooled connection.
      response = call(take(true), LeaderRpc.REQUEST, body, LIMIT);
    }
    return RpcCodec.decodeResponse(request, response);
  }

  private ByteBuffer call(
      PeerConnection connection, LeaderRpc kind, ByteBuffer body, Duration limit)
      throws IOException {
    try {
      return connection.call(kind.request(leadership.term(), body), limit).body();
    } finally {
      if (connection.isOpen()) {
        idle.addFirst(new IdleConnection(connection, System.nanoTime()));
      } else {
        all.remove(connection);
      }
    }
  }

  private PeerConnection take(boolean checks) throws IOException {
    for (IdleConnection kept = idle.pollFirst(); kept != null && !ended; kept = idle.pollFirst()) {
      if (!checks
          || System.nanoTime() - kept.sinceNanos() < QUIET_NANOS
          || kept.connection().isAlive()) {
        return kept.connection();
      }
      kept.connection().close();
      all.remove(kept.connection());
    }
    // A node that stands still accepts connections and says nothing. The end of the line ends this
    // wait.
    var opened = new CompletableFuture<PeerConnection>();
    opening.put(Thread.currentThread(), opened);
    try {
      if (ended) {
        throw new IOException("node " + node + " leads no longer");
      }
      Thread.startVirtualThread(() -> open(opened));
      return opened.join();
    } catch (CompletionException | CancellationException e) {
      throw new IOException("no connection to node " + node, e);
    } finally {
      var _ = opening.remove(Thread.currentThread());
    }
  }

  private void open(CompletableFuture<PeerConnection> opened) {
    try {
      PeerConnection connection = opener.open();
      all.add(connection);
      if (!opened.complete(connection)) {
        connection.close();
      }
    } catch (IOException | RuntimeException | Error e) {
      opened.completeExceptionally(e);
    }
  }

  /** Takes no more calls, and soon cuts those that are under way. Never blocks. */
  void end() {
    ended = true;
    opening.values().forEach(opened -> opened.cancel(false));
    CompletableFuture.delayedExecutor(
            GRACE_MILLIS, TimeUnit.MILLISECONDS, Thread::startVirtualThread)
        .execute(() -> all.forEach(PeerConnection::close));
  }
}
