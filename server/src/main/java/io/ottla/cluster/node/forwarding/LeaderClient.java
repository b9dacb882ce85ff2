package io.ottla.cluster.node.forwarding;

import io.ottla.cluster.api.LeaderCallException;
import io.ottla.cluster.serving.dispatch.LendRequest;
import io.ottla.cluster.serving.dispatch.WorkerLender;
import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.result.ErrorCode;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.rpc.PeerConnection;
import io.ottla.replication.rpc.RpcCodec;
import io.ottla.replication.rpc.RpcRequest;
import java.io.EOFException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketException;
import java.net.SocketTimeoutException;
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
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An RPC client, with a connection pool, for the remote leader of one group in one term.
 * Thread-safe.
 *
 * <p>Invariant: a proposal is sent at most once. It is reported as not appended only if none of its
 * bytes were sent, or if the leader returns that outcome.
 */
final class LeaderClient implements WorkerLender.RemoteLeader {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderClient.class);

  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(15);
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(5);

  /**
   * How long in-flight calls may continue after closing. A partitioned leader may never respond.
   */
  private static final long CLOSE_GRACE_MILLIS = 500;

  private static final int MAX_CONCURRENT_READS = 8;

  private final int node;
  private final Leadership leadership;
  private final ConnectionFactory connectionFactory;
  private final Deque<PeerConnection> idle = new ConcurrentLinkedDeque<>();
  private final Set<PeerConnection> connections = ConcurrentHashMap.newKeySet();
  private final FairPermits readPermits = new FairPermits(MAX_CONCURRENT_READS);
  private final Map<Thread, CompletableFuture<PeerConnection>> pendingConnects =
      new ConcurrentHashMap<>();
  private volatile boolean closed;
  private volatile boolean isSilent;
  private volatile long nextWarningNanos = System.nanoTime();

  interface ConnectionFactory {
    PeerConnection open() throws IOException;
  }

  LeaderClient(int node, Leadership leadership, ConnectionFactory connectionFactory) {
    this.node = node;
    this.leadership = leadership;
    this.connectionFactory = connectionFactory;
  }

  int node() {
    return node;
  }

  Leadership leadership() {
    return leadership;
  }

  /** Forwards a proposal to the leader and blocks for its outcome. */
  ProposalOutcome submit(ByteBuffer payload) {
    PeerConnection connection;
    try {
      connection = acquire(true);
    } catch (IOException e) {
      return new ProposalOutcome.NotAppended(
          "the leader on node " + node + " is unreachable: " + e.getMessage());
    }
    try {
      return OutcomeCodec.decode(call(connection, LeaderRpc.PROPOSE, payload, PROPOSAL_TIMEOUT));
    } catch (IOException e) {
      return new ProposalOutcome.Unknown(
          "the leader on node "
              + node
              + " did not report the outcome: "
              + LeaderCallException.describe(e));
    }
  }

  /**
   * Sends a read-only request and blocks for the response. Concurrency is limited, so that many
   * readers do not open one connection each.
   */
  <R> R read(RpcRequest<R> request) throws LeaderCallException {
    FairPermits.Permit permit = readPermits.tryAcquire(READ_TIMEOUT).orElse(null);
    if (permit == null) {
      throw failure(
          Thread.currentThread().isInterrupted()
              ? new InterruptedIOException("interrupted")
              : new SocketTimeoutException("it has not responded to earlier requests"));
    }
    try (permit) {
      return sendUnthrottled(request);
    }
  }

  /**
   * Sends a read-only request outside the limit on concurrent reads. For long polls and read
   * barriers, which must neither occupy a permit nor wait for one.
   */
  <R> R sendUnthrottled(RpcRequest<R> request) throws LeaderCallException {
    ByteBuffer body = ByteBuffer.wrap(RpcCodec.encodeRequest(request));
    try {
      return RpcCodec.decodeResponse(request, callReadOnly(body));
    } catch (IOException e) {
      throw failure(e);
    }
  }

  @Override
  public LendRequest.LendResponse lend(LendRequest request) throws IOException {
    ByteBuffer body = ByteBuffer.wrap(RpcCodec.encodeRequest(request));
    PeerConnection connection = acquire(request.sequence() == 0);
    return RpcCodec.decodeResponse(request, call(connection, LeaderRpc.LEND, body, READ_TIMEOUT));
  }

  private ByteBuffer callReadOnly(ByteBuffer body) throws IOException {
    PeerConnection connection = acquire(false);
    try {
      return call(connection, LeaderRpc.REQUEST, body, READ_TIMEOUT);
    } catch (EOFException | SocketException e) {
      // The leader may have closed a pooled connection.
      return call(acquire(true), LeaderRpc.REQUEST, body, READ_TIMEOUT);
    }
  }

  /**
   * Classifies a failure. Logs it unless a failover explains it, because background tasks and
   * Kafka's error codes cannot report it.
   */
  private LeaderCallException failure(IOException cause) {
    if (LeaderRpc.isBucketUnavailable(cause)) {
      return new LeaderCallException(ErrorCode.BUCKET_UNAVAILABLE, node, cause);
    }
    if (cause instanceof EOFException
        || cause instanceof SocketException
        || cause instanceof SSLException
        || cause instanceof InterruptedIOException
        || LeaderRpc.isNotLeader(cause)) {
      return new LeaderCallException(ErrorCode.NO_LEADER, node, cause);
    }
    if (System.nanoTime() - nextWarningNanos >= 0) {
      nextWarningNanos = System.nanoTime() + WARNING_INTERVAL_NANOS;
      LOG.warn("request to leader failed: node={} error={}", node, cause.getMessage());
    }
    return new LeaderCallException(ErrorCode.NODE_CALL_FAILED, node, cause);
  }

  private ByteBuffer call(
      PeerConnection connection, LeaderRpc rpc, ByteBuffer body, Duration timeout)
      throws IOException {
    try {
      return connection.call(rpc.encodeRequest(leadership.term(), body), timeout).body();
    } finally {
      if (connection.isOpen()) {
        idle.addFirst(connection);
      } else {
        connections.remove(connection);
      }
    }
  }

  private PeerConnection acquire(boolean validate) throws IOException {
    for (PeerConnection pooled = idle.pollFirst();
        pooled != null && !closed;
        pooled = idle.pollFirst()) {
      if (validate ? pooled.isAlive() : pooled.isOpen()) {
        return pooled;
      }
      pooled.close();
      connections.remove(pooled);
    }
    // A paused node accepts connections but never responds. Connect on another thread, so that
    // close() can cancel the wait.
    var future = new CompletableFuture<PeerConnection>();
    pendingConnects.put(Thread.currentThread(), future);
    try {
      if (closed || isSilent) {
        future.cancel(false);
      } else {
        Thread.startVirtualThread(() -> open(future));
      }
      return future.join();
    } catch (CancellationException e) {
      throw new SocketException(
          closed ? "it is no longer the leader" : "it has stopped responding", e);
    } catch (CompletionException e) {
      throw new SocketException(
          "failed to connect: " + LeaderCallException.describe(e.getCause()), e);
    } finally {
      var _ = pendingConnects.remove(Thread.currentThread());
    }
  }

  private void open(CompletableFuture<PeerConnection> future) {
    try {
      PeerConnection connection = connectionFactory.open();
      connections.add(connection);
      if (!future.complete(connection)) {
        connection.close();
      }
    } catch (IOException | RuntimeException | Error e) {
      future.completeExceptionally(e);
    }
  }

  /**
   * Sets whether the status of the leader's node has expired. If so, aborts all calls, and rejects
   * new ones. Never blocks.
   */
  void setSilent(boolean silent) {
    isSilent = silent;
    if (silent) {
      cancelConnects();
      abortCalls();
    }
  }

  private void cancelConnects() {
    pendingConnects.values().forEach(future -> future.cancel(false));
  }

  /** Rejects new calls, and aborts in-flight calls after a grace period. Never blocks. */
  void close() {
    closed = true;
    cancelConnects();
    CompletableFuture.delayedExecutor(
            CLOSE_GRACE_MILLIS, TimeUnit.MILLISECONDS, Thread::startVirtualThread)
        .execute(this::abortCalls);
  }

  /** Ends the calls in flight, whose outcome is then unknown. Never blocks. */
  void abortCalls() {
    connections.forEach(PeerConnection::close);
  }
}
