package io.ottla.http.security.tls;

import io.helidon.common.tls.Tls;
import io.ottla.http.security.AddressQuotas;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.security.tls.TlsIdentity;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces a timeout on TLS handshakes. Helidon would wait indefinitely for a client that connects
 * but never completes one. A handshake counts against the connection quota of the client's address.
 * Thread-safe; a background thread checks once per second.
 */
public final class HandshakeMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(HandshakeMonitor.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final AddressQuotas connectionQuotas;
  private final LongSupplier nanoTime;
  private final Duration timeout;
  private final RecurringTask timeoutTask =
      RecurringTask.onDemand("tls-handshakes", CHECK_INTERVAL, this::closeTimedOut);

  /** Handshakes by connection thread. A failed handshake remains until the next check. */
  private final ConcurrentHashMap<Thread, Handshake> inProgress = new ConcurrentHashMap<>();

  private record Handshake(Socket socket, @Nullable SocketAddress client, long startNanos) {}

  private HandshakeMonitor(
      AddressQuotas connectionQuotas, Duration timeout, LongSupplier nanoTime) {
    this.connectionQuotas = connectionQuotas;
    this.nanoTime = nanoTime;
    this.timeout = timeout;
  }

  /**
   * Creates a monitor and starts its thread.
   *
   * @param connectionQuotas the per-address connection quotas
   * @param timeout the maximum duration of a handshake
   */
  public static HandshakeMonitor start(
      AddressQuotas connectionQuotas, Duration timeout, LongSupplier nanoTime) {
    HandshakeMonitor monitor = new HandshakeMonitor(connectionQuotas, timeout, nanoTime);
    monitor.timeoutTask.start(Thread.ofPlatform().daemon());
    return monitor;
  }

  /**
   * Returns a listener TLS configuration that uses the given identity and registers its handshakes
   * with this monitor.
   */
  public Tls createTls(TlsIdentity identity) {
    SSLParameters parameters = identity.parameters();
    return Tls.builder()
        .sslContext(new ListenerSslContext(identity.context(), parameters, this))
        .sslParameters(parameters)
        .build();
  }

  /**
   * Registers the handshake that the current thread is starting.
   *
   * @throws IOException if the client's address has reached its connection limit
   */
  void onHandshakeStart(Socket socket) throws IOException {
    SocketAddress client = socket.getRemoteSocketAddress();
    if (!connectionQuotas.tryAcquire(client)) {
      removeFailed(); // failed handshakes may still count against the quota
      if (!connectionQuotas.tryAcquire(client)) {
        throw new IOException("too many connections from " + client);
      }
    }
    inProgress.put(Thread.currentThread(), new Handshake(socket, client, nanoTime.getAsLong()));
    timeoutTask.wakeUp();
  }

  /** Unregisters the current thread's handshake, if any. */
  public void onHandshakeComplete() {
    remove(Thread.currentThread());
  }

  private void remove(Thread thread) {
    Handshake handshake = inProgress.remove(thread);
    if (handshake != null) {
      connectionQuotas.release(handshake.client());
    }
  }

  private void removeFailed() {
    for (Thread thread : inProgress.keySet()) {
      if (!thread.isAlive()) {
        remove(thread);
      }
    }
  }

  private Duration closeTimedOut() {
    removeFailed();
    long nowNanos = nanoTime.getAsLong();
    for (Handshake handshake : inProgress.values()) {
      if (nowNanos - handshake.startNanos() > timeout.toNanos()) {
        abort(handshake.socket());
      }
    }
    return RecurringTask.repeatIf(!inProgress.isEmpty());
  }

  /** Closes the socket, which ends the thread that is blocked in the handshake. */
  private static void abort(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      LOG.debug("failed to close socket after handshake timeout", e);
    }
  }

  @Override
  public void close() {
    timeoutTask.close();
  }
}
