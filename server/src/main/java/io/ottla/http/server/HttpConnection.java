package io.ottla.http.server;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.spi.ServerConnection;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.security.AddressQuotas;
import io.ottla.http.wire.body.MeteredConnection;
import io.ottla.http.wire.head.HeadReader;
import io.ottla.http.wire.head.PercentEncoding;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.DisconnectDetector;
import io.ottla.http.wire.response.SlowClientMonitor;
import io.ottla.http.wire.response.SlowClientMonitor.MonitoredClient;
import java.io.UncheckedIOException;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/1.x connection, which processes requests sequentially. Helidon accepts it, runs {@link
 * #handle} on a dedicated virtual thread and closes it afterwards. Any thread may call {@link
 * #close}.
 *
 * <p>Closing an idle connection can race with a new request. An atomic transition of {@link
 * ConnectionState} decides the race, so the idle timeout never interrupts a request whose
 * processing has started.
 */
final class HttpConnection implements ServerConnection {
  private static final Duration DRAIN_IDLE_TIMEOUT = Duration.ofMillis(100);
  private static final Duration MAX_DRAIN_TIME = Duration.ofSeconds(5);

  private final MeteredConnection context;
  private final Dispatcher dispatcher;
  private final SlowClientMonitor slowClients;
  private final AddressQuotas addressQuotas;
  private final AtomicReference<ConnectionState> state =
      new AtomicReference<>(ConnectionState.IDLE);

  /**
   * The detector of the previous request, which may still be reading from the socket. Accessed only
   * by the connection's thread.
   */
  private @Nullable DisconnectDetector disconnectDetector;

  private volatile @Nullable Thread thread;
  private volatile long idleSinceNanos = System.nanoTime();

  private enum ConnectionState {
    /** Waiting for a request. */
    IDLE,
    /** Processing a request. */
    BUSY,
    /** No further requests are accepted. */
    ENDED
  }

  HttpConnection(
      MeteredConnection context,
      Dispatcher dispatcher,
      SlowClientMonitor slowClients,
      AddressQuotas addressQuotas) {
    this.context = context;
    this.dispatcher = dispatcher;
    this.slowClients = slowClients;
    this.addressQuotas = addressQuotas;
  }

  @Override
  public void handle(Limit unused) {
    run();
  }

  /**
   * Serves the connection until it ends, or rejects it if its address is over the connection quota.
   */
  void run() {
    thread = Thread.currentThread();
    SocketAddress client = context.remotePeer().address();
    if (addressQuotas.tryAcquire(client)) {
      try {
        serve();
      } finally {
        addressQuotas.release(client);
      }
    } else {
      try {
        rejectUnread(addressQuotas.quotaExceeded());
      } finally {
        context.close();
      }
    }
  }

  /** Processes requests until the connection ends. */
  private void serve() {
    dispatcher.counts().addConnections(1);
    HeadReader headReader = new HeadReader(context.dataReader());
    try {
      boolean keepAlive =
          !dispatcher.kafkaClients().detect(context.dataReader(), context.remotePeer().address());
      while (keepAlive && (disconnectDetector == null || disconnectDetector.awaitInput())) {
        String requestLine = headReader.readRequestLine();
        keepAlive =
            state.compareAndSet(ConnectionState.IDLE, ConnectionState.BUSY)
                && processRequest(headReader, requestLine);
        context.onRequestComplete();
        idleSinceNanos = System.nanoTime();
        keepAlive &= state.compareAndSet(ConnectionState.BUSY, ConnectionState.IDLE);
      }
    } catch (DataReader.InsufficientDataAvailableException e) {
      // The client has closed the connection.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (MeteredConnection.NoMemoryException e) {
      rejectUnread(ProblemException.overloaded().problem());
    } finally {
      dispatcher.counts().addConnections(-1);
      dispatcher.router().onConnectionClosed(context);
      context.close();
    }
  }

  private boolean processRequest(HeadReader headReader, String requestLine) {
    MonitoredClient client =
        slowClients.register(context, ProduceRequestMatcher.matches(requestLine));
    @Nullable RequestHead head = null;
    try {
      head = headReader.read(requestLine);
      context.onHeadersComplete();
      disconnectDetector = new DisconnectDetector(client);
      return dispatcher.handle(head, client, disconnectDetector);
    } catch (MeteredConnection.NoMemoryException e) {
      return reject(ProblemException.overloaded().problem(), client);
    } catch (ProblemException e) {
      return reject(e.problem(), client);
    } finally {
      if (!slowClients.tryMarkReceived(client)) {
        dispatcher.counts().recordTimeout();
      }
      AccessLog.write(head, client);
    }
  }

  /**
   * Rejects a request without reading its request line. It may be a produce request, so the
   * response states that nothing was appended.
   */
  private void rejectUnread(Problem problem) {
    MonitoredClient client = slowClients.register(context, true);
    try {
      reject(problem, client);
    } finally {
      slowClients.tryMarkReceived(client);
      AccessLog.write(null, client);
    }
  }

  private boolean reject(Problem problem, MonitoredClient client) {
    context.onHeadersComplete();
    dispatcher.reject(problem, client);
    drainInput();
    return false;
  }

  /**
   * Discards input until the client pauses. Closing a socket with unread input resets the
   * connection, and the client may never see the response (RFC 9112, 9.6).
   */
  private void drainInput() {
    AtomicLong drainedBytes = new AtomicLong();
    Thread drainer =
        Thread.ofVirtual()
            .name("input-drain")
            .start(() -> drain(context.dataReader(), drainedBytes));
    long startNanos = System.nanoTime();
    long previousBytes;
    try {
      do {
        previousBytes = drainedBytes.get();
        drainer.join(DRAIN_IDLE_TIMEOUT);
      } while (drainer.isAlive()
          && drainedBytes.get() > previousBytes
          && System.nanoTime() - startNanos < MAX_DRAIN_TIME.toNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void drain(DataReader input, AtomicLong drainedBytes) {
    try {
      while (true) {
        drainedBytes.addAndGet(input.readBuffer().available());
      }
    } catch (RuntimeException e) {
      // The connection is closed, so there is nothing left to drain.
    }
  }

  @Override
  public Duration idleTime() {
    return state.get() == ConnectionState.IDLE
        ? Duration.ofNanos(System.nanoTime() - idleSinceNanos)
        : Duration.ZERO;
  }

  /**
   * Closes the connection immediately if it is idle, and otherwise after the current request.
   *
   * @param interrupt whether to interrupt the current request
   */
  @Override
  public void close(boolean interrupt) {
    if (state.getAndSet(ConnectionState.ENDED) == ConnectionState.IDLE) {
      try {
        context.serverSocket().close();
      } catch (UncheckedIOException e) {
        // The client has already closed the connection.
      }
    } else if (interrupt && thread != null) {
      thread.interrupt();
    }
  }

  /**
   * Detects requests that append events. Their error responses must state whether any event may
   * have been appended.
   */
  private static final class ProduceRequestMatcher {
    private static final String METHOD = "POST ";
    private static final String EVENTS_PATH = "/events";
    private static final String TRANSACTION_PATH = "/transaction";

    private ProduceRequestMatcher() {}

    /**
     * Returns whether the request line is that of a produce or transaction request, even a
     * malformed one.
     *
     * @param requestLine the request line, decoded as ISO-8859-1
     */
    static boolean matches(String requestLine) {
      if (!requestLine.startsWith(METHOD)) {
        return false;
      }
      if (requestLine.startsWith(EVENTS_PATH, METHOD.length())) {
        return true;
      }
      // Slow path, which also handles percent-encoded paths and absolute URLs.
      String target = requestLine.substring(METHOD.length()).toLowerCase(Locale.ROOT);
      int schemeEnd = target.indexOf("://");
      int pathStart = schemeEnd < 0 ? 0 : Math.max(0, target.indexOf('/', schemeEnd + 3));
      int end = pathStart;
      while (end < target.length() && " ?".indexOf(target.charAt(end)) < 0) {
        end++;
      }
      String decoded = PercentEncoding.decode(target.substring(pathStart, end), false);
      return decoded != null
          && (decoded.startsWith(EVENTS_PATH) || decoded.startsWith(TRANSACTION_PATH));
    }
  }
}
