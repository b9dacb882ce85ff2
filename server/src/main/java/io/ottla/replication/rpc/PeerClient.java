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
 * The client of one service of another node. Each call has a connection for itself, which is kept
 * for the next call. Never repeats a call. Thread-safe; the monitor guards {@code idle} and {@code
 * opening}, and is never held across I/O.
 *
 * <p>A handshake costs a busy machine far more than a call. So calls make one at a time, on a
 * thread of its own. It goes on when its caller gives up, and the next call gets the connection.
 * All limits grow while the node's answers are slow.
 */
public final class PeerClient implements AutoCloseable {
  private static final Duration CONNECT_LIMIT = Duration.ofSeconds(2);
  private static final Duration MOST_EXTRA = Duration.ofSeconds(8);

  /** A limit grows by this multiple of the slowest recent answer. */
  private static final int EXTRA_FACTOR = 3;

  private final Supplier<InetSocketAddress> address;
  private final Optional<PeerTls> tls;
  private final String service;
  private final PeerLatency slowness = new PeerLatency(1);
  private final Deque<PeerConnection> idle = new ArrayDeque<>();
  private @Nullable ConnectAttempt opening;
  private volatile boolean closed;

  /** The time before which no connection for calls is tried, as the last one was refused. */
  private volatile long restsUntilNanos = System.nanoTime();

  /** One try to make a connection for calls. The client's monitor guards its field. */
  private static final class ConnectAttempt {
    @Nullable IOException failure;
  }

  /**
   * @param address asked for each connection, because a node may move
   * @param tls this node's identity; empty in private networks without TLS
   */
  public PeerClient(Supplier<InetSocketAddress> address, Optional<PeerTls> tls, String service) {
    this.address = address;
    this.tls = tls;
    this.service = service;
  }

  /**
   * Opens a connection that belongs to the caller.
   *
   * @param isWanted says whether a slow handshake is still worth waiting for; must not block
   */
  public PeerConnection connect(BooleanSupplier isWanted) throws IOException {
    long begunNanos = System.nanoTime();
    PeerConnection made = PeerConnection.open(address.get(), tls, service, CONNECT_LIMIT, isWanted);
    slowness.answered(begunNanos, System.nanoTime());
    return made;
  }

  /** Returns the time to wait for this node in place of the usual one. */
  public Duration limit(Duration usual) {
    Duration extra = slowness.at(System.nanoTime()).multipliedBy(EXTRA_FACTOR);
    return usual.plus(extra.compareTo(MOST_EXTRA) < 0 ? extra : MOST_EXTRA);
  }

  /**
   * Sends a request and waits for its answer. If the connection breaks, those that are kept are
   * closed as well, because they have probably broken, too.
   *
   * @param limit the usual time for the answer, once there is a connection
   */
  public Frame call(Frame request, Duration limit) throws IOException {
    PeerConnection connection = take();
    long begunNanos = System.nanoTime();
    try {
      Frame answer = connection.call(request, limit(limit));
      slowness.answered(begunNanos, System.nanoTime());
      return answer;
    } catch (CallRefusedException | SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      closeIdle();
      throw e;
    } finally {
      keep(connection);
    }
  }

  /** Waits for a connection that another call gives back, or for a new one. */
  private synchronized PeerConnection take() throws IOException {
    long begunNanos = System.nanoTime();
    while (idle.isEmpty()) {
      Duration limit = limit(CONNECT_LIMIT);
      long leftNanos = limit.toNanos() - (System.nanoTime() - begunNanos);
      if (closed) {
        throw new IOException("the client of " + service + " is closed");
      }
      if (leftNanos <= 0) {
        throw new SocketTimeoutException(
            "no connection to " + service + " within " + limit.toMillis() + " ms");
      }
      ConnectAttempt awaited = opening == null ? beginOpening() : opening;
      try {
        TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted before a connection to " + service);
      }
      if (idle.isEmpty() && awaited.failure != null) {
        throw awaited.failure;
      }
    }
    return idle.removeFirst();
  }

  private synchronized ConnectAttempt beginOpening() {
    ConnectAttempt begun = new ConnectAttempt();
    Thread.ofVirtual().name("peer-connect").start(() -> open(begun));
    opening = begun;
    return begun;
  }

  private void open(ConnectAttempt own) {
    LockSupport.parkNanos(restsUntilNanos - System.nanoTime());
    long begunNanos = System.nanoTime();
    IOException failure = null;
    try {
      keep(connect(() -> !closed));
    } catch (CallRefusedException e) {
      // A node that is starting must not spend all its time on handshakes that it refuses.
      restsUntilNanos = System.nanoTime() + (System.nanoTime() - begunNanos);
      failure = e;
    } catch (IOException e) {
      failure = e;
    } catch (RuntimeException | Error e) { // those who wait must learn of it
      failure = new IOException("no connection to " + service, e);
    }
    synchronized (this) {
      own.failure = failure;
      opening = null;
      notifyAll();
    }
  }

  private void keep(PeerConnection connection) {
    synchronized (this) {
      if (!closed && connection.isOpen()) {
        idle.addFirst(connection);
        notifyAll();
        return;
      }
    }
    connection.close();
  }

  private void closeIdle() {
    List<PeerConnection> kept;
    synchronized (this) {
      kept = List.copyOf(idle);
      idle.clear();
      notifyAll();
    }
    kept.forEach(PeerConnection::close);
  }

  @Override
  public void close() {
    closed = true;
    closeIdle();
  }
}
