package io.ottla.replication.rpc;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client for one service on another node. Each call has exclusive use of a pooled connection.
 * Calls are never retried.
 *
 * <p>On a busy machine, a handshake costs far more than a call, so the pool opens one connection at
 * a time, on a background thread. The attempt continues if its caller times out, and the next call
 * gets the connection. All timeouts are extended while the node responds slowly.
 *
 * <p>Thread-safe. The monitor guards {@code idleConnections} and {@code pendingConnect} and is
 * never held during I/O.
 */
public final class PeerClient implements AutoCloseable {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration MAX_TIMEOUT_EXTENSION = Duration.ofSeconds(8);

  /** Timeouts are extended by this multiple of the highest recent latency. */
  private static final int LATENCY_MULTIPLIER = 3;

  private final Supplier<InetSocketAddress> address;
  private final Optional<PeerTls> tls;
  private final String service;
  private final PeerLatency latency = new PeerLatency(1);
  private final Deque<PeerConnection> idleConnections = new ArrayDeque<>();
  private @Nullable ConnectAttempt pendingConnect;
  private volatile boolean closed;

  /** Earliest time for the pool's next connection attempt after a rejected handshake. */
  private volatile long backoffUntilNanos = System.nanoTime();

  /** An attempt to open a pooled connection. Its field is guarded by the client's monitor. */
  private static final class ConnectAttempt {
    @Nullable IOException failure;
  }

  /**
   * Creates a client that connects on first use.
   *
   * @param address called for each new connection, because a node's address may change
   * @param tls this node's TLS configuration, or empty for plaintext on a private network
   */
  public PeerClient(Supplier<InetSocketAddress> address, Optional<PeerTls> tls, String service) {
    this.address = address;
    this.tls = tls;
    this.service = service;
  }

  /**
   * Opens a dedicated connection, which the caller must close.
   *
   * @param keepWaiting polled after the connect timeout; true continues a slow handshake. Must not
   *     block
   */
  public PeerConnection connect(BooleanSupplier keepWaiting) throws IOException {
    long startNanos = System.nanoTime();
    PeerConnection connection =
        PeerConnection.openUninterruptible(
            address.get(), tls, service, CONNECT_TIMEOUT, keepWaiting);
    latency.recordResponse(startNanos, System.nanoTime());
    return connection;
  }

  /** Returns the name of the service that this client calls. */
  public String service() {
    return service;
  }

  /** Returns whether the next call can use an existing connection. */
  public synchronized boolean hasIdleConnection() {
    return !idleConnections.isEmpty();
  }

  /**
   * Includes another call to the same node in {@link #adjustTimeout}. Both times are {@link
   * System#nanoTime} readings.
   */
  public void recordLatency(long sentNanos, long receivedNanos) {
    latency.recordResponse(sentNanos, receivedNanos);
  }

  /** Returns the base timeout, extended according to the node's recent latency. */
  public Duration adjustTimeout(Duration baseTimeout) {
    Duration extension = latency.estimate(System.nanoTime()).multipliedBy(LATENCY_MULTIPLIER);
    return baseTimeout.plus(
        extension.compareTo(MAX_TIMEOUT_EXTENSION) < 0 ? extension : MAX_TIMEOUT_EXTENSION);
  }

  /**
   * Sends a request and blocks until the response arrives. If the connection breaks, the idle
   * connections are closed too, since they are probably also broken.
   *
   * @param timeout the base response timeout, excluding the time to obtain a connection
   * @throws CallRejectedException if the node responds with an error
   * @throws SocketTimeoutException if no connection or response is obtained in time
   */
  public Frame call(Frame request, Duration timeout) throws IOException {
    PeerConnection connection = acquire();
    long startNanos = System.nanoTime();
    try {
      Frame response = connection.call(request, adjustTimeout(timeout));
      latency.recordResponse(startNanos, System.nanoTime());
      return response;
    } catch (CallRejectedException | SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      closeIdle();
      throw e;
    } finally {
      release(connection);
    }
  }

  /** Takes an idle connection, waiting if necessary until one is released or opened. */
  private synchronized PeerConnection acquire() throws IOException {
    long startNanos = System.nanoTime();
    while (idleConnections.isEmpty()) {
      Duration timeout = adjustTimeout(CONNECT_TIMEOUT);
      long remainingNanos = timeout.toNanos() - (System.nanoTime() - startNanos);
      if (closed) {
        throw new IOException("the client for " + service + " is closed");
      }
      if (remainingNanos <= 0) {
        throw new SocketTimeoutException(
            "no connection to " + service + " within " + timeout.toMillis() + " ms");
      }
      ConnectAttempt attempt = pendingConnect == null ? startConnect() : pendingConnect;
      try {
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while connecting to " + service);
      }
      if (idleConnections.isEmpty() && attempt.failure != null) {
        throw attempt.failure;
      }
    }
    return idleConnections.removeFirst();
  }

  private synchronized ConnectAttempt startConnect() {
    ConnectAttempt attempt = new ConnectAttempt();
    Thread.ofVirtual().name("peer-connect").start(() -> runConnect(attempt));
    pendingConnect = attempt;
    return attempt;
  }

  private void runConnect(ConnectAttempt attempt) {
    LockSupport.parkNanos(backoffUntilNanos - System.nanoTime());
    long startNanos = System.nanoTime();
    IOException failure = null;
    try {
      release(connect(() -> !closed));
    } catch (CallRejectedException e) {
      // Back off, so that a starting node does not spend all its time on handshakes that it
      // rejects.
      backoffUntilNanos = System.nanoTime() + (System.nanoTime() - startNanos);
      failure = e;
    } catch (IOException e) {
      failure = e;
    } catch (RuntimeException | Error e) { // Waiting callers must be notified of any failure.
      failure = new IOException("failed to connect to " + service, e);
    }
    synchronized (this) {
      attempt.failure = failure;
      pendingConnect = null;
      notifyAll();
    }
  }

  private void release(PeerConnection connection) {
    synchronized (this) {
      if (!closed && connection.isOpen()) {
        idleConnections.addFirst(connection);
        notifyAll();
        return;
      }
    }
    connection.close();
  }

  private void closeIdle() {
    List<PeerConnection> connections;
    synchronized (this) {
      connections = List.copyOf(idleConnections);
      idleConnections.clear();
      notifyAll();
    }
    connections.forEach(PeerConnection::close);
  }

  @Override
  public void close() {
    closed = true;
    closeIdle();
  }
}
