package io.ottla.http.server;

import io.helidon.webserver.WebServer;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.IoScheduler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the Helidon web server and replaces it if it stops unexpectedly. When an accept fails, for
 * example for lack of file descriptors, Helidon's listener terminates permanently without any
 * notification. Thread-safe.
 *
 * <p>A monitor thread connects to the port every second, or less often while there are no clients.
 * Only "connection refused" indicates that the listener is down. A timeout or a failure to open the
 * socket is inconclusive.
 */
final class Listener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Listener.class);
  private static final Duration PROBE_INTERVAL = Duration.ofSeconds(1);
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);
  private static final int CONNECT_TIMEOUT_MS = 500;

  private final String host;
  private final int port;
  private final IntFunction<WebServer> serverFactory;
  private final Duration rebindTimeout;
  private final Runnable onFailure;
  private final IoScheduler monitor = new IoScheduler("listener-monitor");
  private final IdleTracker idleTracker = new IdleTracker();

  /** The current web server. Replaced only by the monitor thread. */
  private volatile WebServer server;

  private volatile boolean closed;

  /**
   * When the listener was first found to be down, or empty while it is up. Accessed only by the
   * monitor thread.
   */
  private OptionalLong downSinceNanos = OptionalLong.empty();

  private Listener(
      String host,
      WebServer initialServer,
      IntFunction<WebServer> serverFactory,
      Duration rebindTimeout,
      Runnable onFailure) {
    this.host = host;
    this.port = initialServer.port();
    this.server = initialServer;
    this.serverFactory = serverFactory;
    this.rebindTimeout = rebindTimeout;
    this.onFailure = onFailure;
  }

  /**
   * Starts the web server and its monitor.
   *
   * @param port the port, or 0 for an ephemeral port
   * @param serverFactory creates an unstarted server for a port
   * @param rebindTimeout how long to keep trying to rebind the port after a failure
   * @param onFailure called when that timeout expires, and again only if it throws. It runs on the
   *     monitor thread, because the process may be unable to start new threads
   * @throws UncheckedIOException if the port cannot be bound
   */
  static Listener start(
      String host,
      int port,
      IntFunction<WebServer> serverFactory,
      Duration rebindTimeout,
      Runnable onFailure,
      BooleanSupplier hasClients) {
    WebServer initialServer = serverFactory.apply(port).start();
    if (!initialServer.isRunning()) {
      throw new UncheckedIOException(
          new BindException("cannot listen on port " + port + " of " + host));
    }
    Listener listener = new Listener(host, initialServer, serverFactory, rebindTimeout, onFailure);
    listener.monitor.schedulePeriodic(
        PROBE_INTERVAL,
        listener.idleTracker,
        () -> listener.checkPort(hasClients.getAsBoolean()),
        e -> LOG.error("listener monitor stopped: port={}", listener.port, e));
    return listener;
  }

  /** Returns the bound port. */
  int port() {
    return port;
  }

  private Duration checkPort(boolean hasClients) {
    if (hasClients) {
      idleTracker.markActive();
    }
    try {
      if (!isConnectionRefused()) {
        downSinceNanos = OptionalLong.empty();
      } else if (!closed) {
        restart();
      }
    } catch (RuntimeException | Error e) {
      LOG.error("failed to restart listener, will retry: port={}", port, e);
    }
    return IdleTracker.IDLE_POLL_INTERVAL;
  }

  private boolean isConnectionRefused() {
    try (Socket probe = new Socket()) {
      probe.connect(new InetSocketAddress(host, port), CONNECT_TIMEOUT_MS);
      return false;
    } catch (ConnectException e) {
      return true;
    } catch (IOException e) {
      LOG.debug("listener probe failed: port={}", port, e);
      return false;
    }
  }

  private void restart() {
    idleTracker.markActive();
    long nowNanos = System.nanoTime();
    if (downSinceNanos.isEmpty()) {
      LOG.error("listener stopped unexpectedly, restarting: port={}", port);
      downSinceNanos = OptionalLong.of(nowNanos);
    } else if (nowNanos - downSinceNanos.getAsLong() > rebindTimeout.toNanos()) {
      LOG.error("giving up restarting the listener: port={}", port);
      onFailure.run();
      closed = true;
      return;
    }
    WebServer newServer = serverFactory.apply(port).start();
    if (newServer.isRunning()) {
      server = newServer;
      if (closed) {
        newServer.stop(); // close() may have timed out waiting for this thread
      } else {
        LOG.warn("listener restarted: port={}", port);
      }
    }
  }

  /** Stops listening and closes all connections. Waits up to two seconds for the monitor thread. */
  @Override
  public void close() {
    closed = true;
    if (!monitor.closeWithin(CLOSE_TIMEOUT)) {
      LOG.warn("listener monitor did not stop in time: port={}", port);
    }
    server.stop();
  }
}
