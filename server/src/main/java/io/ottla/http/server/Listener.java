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
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs Helidon's web server, and starts another one if it ends by itself. If an accept fails, for
 * example without a free file descriptor, Helidon's listener ends for good and tells nobody.
 * Thread-safe.
 *
 * <p>A thread of its own connects to the port every second, and less often while the server has no
 * clients. Only a refused connection shows that nobody listens. A connection that gets no answer,
 * or no descriptor, shows nothing.
 */
final class Listener implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Listener.class);
  private static final Duration LOOK_EVERY = Duration.ofSeconds(1);
  private static final Duration CLOSE_WITHIN = Duration.ofSeconds(2);
  private static final int CONNECT_MILLIS = 500;

  private final String host;
  private final int port;
  private final IntFunction<WebServer> serverAtPort;
  private final Duration patience;
  private final Runnable onDeaf;
  private final IoScheduler watch = new IoScheduler("listener-watch");
  private final IdleTracker needed = new IdleTracker();

  /** The current web server. Only the watch replaces it. */
  private volatile WebServer server;

  private volatile boolean closed;

  /** The time since which nobody listens; 0 while the server listens. Used by the watch only. */
  private long deafSinceNanos;

  private Listener(
      String host,
      WebServer first,
      IntFunction<WebServer> serverAtPort,
      Duration patience,
      Runnable onDeaf) {
    this.host = host;
    this.port = first.port();
    this.server = first;
    this.serverAtPort = serverAtPort;
    this.patience = patience;
    this.onDeaf = onDeaf;
  }

  /**
   * Starts to listen.
   *
   * @param port the port; 0 for any free port
   * @param serverAtPort makes a server that is not started
   * @param patience the time for which a lost port is tried again
   * @param onDeaf called after that time on the watch's thread, as the process may be unable to
   *     start another one; called again only if it throws
   * @throws UncheckedIOException if the port is taken
   */
  static Listener start(
      String host,
      int port,
      IntFunction<WebServer> serverAtPort,
      Duration patience,
      Runnable onDeaf,
      BooleanSupplier hasClients) {
    WebServer first = serverAtPort.apply(port).start();
    if (!first.isRunning()) {
      throw new UncheckedIOException(
          new BindException("port " + port + " of " + host + " cannot be listened on"));
    }
    Listener listener = new Listener(host, first, serverAtPort, patience, onDeaf);
    listener.watch.schedulePeriodic(
        LOOK_EVERY,
        listener.needed,
        () -> listener.look(hasClients.getAsBoolean()),
        e -> LOG.error("the listener is not watched any more: port={}", listener.port, e));
    return listener;
  }

  /** The port on which the server listens. */
  int port() {
    return port;
  }

  private void look(boolean hasClients) {
    if (hasClients) {
      needed.markActive();
    }
    try {
      if (!isRefused()) {
        deafSinceNanos = 0;
      } else if (!closed) {
        listenAgain();
      }
    } catch (RuntimeException | Error e) {
      LOG.error("cannot listen yet: port={}", port, e);
    }
  }

  private boolean isRefused() {
    try (Socket probe = new Socket()) {
      probe.connect(new InetSocketAddress(host, port), CONNECT_MILLIS);
      return false;
    } catch (ConnectException e) {
      return true;
    } catch (IOException e) {
      LOG.debug("listener cannot be tried: port={}", port, e);
      return false;
    }
  }

  private void listenAgain() {
    needed.markActive();
    long nowNanos = System.nanoTime();
    if (deafSinceNanos == 0) {
      LOG.error("the listener has ended by itself, listening again: port={}", port);
      deafSinceNanos = nowNanos;
    } else if (nowNanos - deafSinceNanos > patience.toNanos()) {
      LOG.error("the port cannot be listened on again: port={}", port);
      onDeaf.run();
      closed = true;
      return;
    }
    WebServer next = serverAtPort.apply(port).start();
    if (next.isRunning()) {
      server = next;
      if (closed) {
        next.stop(); // the close may have stopped waiting for this watch
      } else {
        LOG.warn("listening again: port={}", port);
      }
    }
  }

  /** Stops listening, and closes every connection. Waits at most two seconds for the watch. */
  @Override
  public void close() {
    closed = true;
    if (!watch.closeWithin(CLOSE_WITHIN)) {
      LOG.warn("the listener's watch has not ended: port={}", port);
    }
    server.stop();
  }
}
