package io.ottla.http.server;

import io.helidon.common.buffers.DataReader;
import io.helidon.common.concurrency.limits.Limit;
import io.helidon.webserver.spi.ServerConnection;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.security.AddressQuotas;
import io.ottla.http.wire.body.CountedInput;
import io.ottla.http.wire.head.HeadReader;
import io.ottla.http.wire.head.PercentEncoding;
import io.ottla.http.wire.head.RequestHead;
import io.ottla.http.wire.response.DisconnectDetector;
import io.ottla.http.wire.response.SlowClients;
import io.ottla.http.wire.response.SlowClients.WatchedClient;
import java.io.UncheckedIOException;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * One connection, which has one request after the other. Helidon accepts it, runs {@link #handle}
 * on a virtual thread of its own and closes it afterwards. Any thread may {@link #close} it.
 *
 * <p>An idle connection may be closed just when a request comes. {@link ConnectionState} decides
 * which of the two is first. So no request that has begun to be handled is interrupted because it
 * was late.
 */
final class HttpConnection implements ServerConnection {
  private static final Duration LONGEST_SILENCE = Duration.ofMillis(100);
  private static final Duration LONGEST_DROPPING = Duration.ofSeconds(5);

  private final CountedInput context;
  private final Dispatcher dispatcher;
  private final SlowClients slowClients;
  private final AddressQuotas addresses;
  private final AtomicReference<ConnectionState> state =
      new AtomicReference<>(ConnectionState.IDLE);

  /**
   * The watch on the last request's client, which may still read from the connection. Used by the
   * connection's own thread only.
   */
  private @Nullable DisconnectDetector watch;

  private volatile @Nullable Thread thread;
  private volatile long idleSinceNanos = System.nanoTime();

  private enum ConnectionState {
    /** The connection waits for a request. */
    IDLE,
    /** The connection has a request. */
    BUSY,
    /** The connection takes no further request. */
    ENDED
  }

  HttpConnection(
      CountedInput context,
      Dispatcher dispatcher,
      SlowClients slowClients,
      AddressQuotas addresses) {
    this.context = context;
    this.dispatcher = dispatcher;
    this.slowClients = slowClients;
    this.addresses = addresses;
  }

  @Override
  public void handle(Limit unused) {
    run();
  }

  /** Answers all requests of the connection. */
  void run() {
    thread = Thread.currentThread();
    SocketAddress client = context.remotePeer().address();
    if (addresses.enter(client)) {
      try {
        serve();
      } finally {
        addresses.leave(client);
      }
    } else {
      try {
        refuseUnread(addresses.refusal());
      } finally {
        context.close();
      }
    }
  }

  /** Answers one request after the other, until the connection ends. */
  private void serve() {
    dispatcher.counts().connections(1);
    HeadReader heads = new HeadReader(context.dataReader());
    try {
      boolean goesOn = true;
      while (goesOn && (watch == null || watch.awaitInput())) {
        String line = heads.awaitLine();
        goesOn =
            state.compareAndSet(ConnectionState.IDLE, ConnectionState.BUSY) && answer(heads, line);
        context.answered();
        idleSinceNanos = System.nanoTime();
        goesOn &= state.compareAndSet(ConnectionState.BUSY, ConnectionState.IDLE);
      }
    } catch (DataReader.InsufficientDataAvailableException e) {
      // The client has closed the connection.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (CountedInput.NoMemoryException e) {
      refuseUnread(ProblemException.overloaded().problem());
    } finally {
      dispatcher.counts().connections(-1);
      dispatcher.role().ended(context);
      context.close();
    }
  }

  private boolean answer(HeadReader heads, String line) {
    WatchedClient client = slowClients.begin(context, ProducingPath.isIn(line));
    @Nullable RequestHead head = null;
    try {
      head = heads.read(line);
      context.headArrived();
      watch = new DisconnectDetector(client);
      return dispatcher.handle(head, client, watch);
    } catch (CountedInput.NoMemoryException e) {
      return refuse(ProblemException.overloaded().problem(), client);
    } catch (ProblemException e) {
      return refuse(e.problem(), client);
    } finally {
      if (!slowClients.arrived(client)) {
        dispatcher.counts().gaveUp();
      }
      AccessLog.write(head, client);
    }
  }

  /**
   * Refuses a request whose first line was not read. It may be a publish, so the answer says that
   * nothing was appended.
   */
  private void refuseUnread(Problem problem) {
    WatchedClient client = slowClients.begin(context, true);
    try {
      refuse(problem, client);
    } finally {
      slowClients.arrived(client);
      AccessLog.write(null, client);
    }
  }

  private boolean refuse(Problem problem, WatchedClient client) {
    context.headArrived();
    dispatcher.refuse(problem, client);
    dropInput();
    return false;
  }

  /**
   * Takes in what is on its way, until nothing comes for a moment. A connection that is closed with
   * unread input is reset, and its client may never see the answer (RFC 9112, 9.6).
   */
  private void dropInput() {
    AtomicLong dropped = new AtomicLong();
    Thread dropping =
        Thread.ofVirtual().name("input-dropping").start(() -> drop(context.dataReader(), dropped));
    long beganNanos = System.nanoTime();
    long before;
    try {
      do {
        before = dropped.get();
        dropping.join(LONGEST_SILENCE);
      } while (dropping.isAlive()
          && dropped.get() > before
          && System.nanoTime() - beganNanos < LONGEST_DROPPING.toNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void drop(DataReader input, AtomicLong dropped) {
    try {
      while (true) {
        dropped.addAndGet(input.readBuffer().available());
      }
    } catch (RuntimeException e) {
      // The connection is closed, so that nothing more comes.
    }
  }

  @Override
  public Duration idleTime() {
    return state.get() == ConnectionState.IDLE
        ? Duration.ofNanos(System.nanoTime() - idleSinceNanos)
        : Duration.ZERO;
  }

  /**
   * Ends the connection: at once if it is idle, else after its current request.
   *
   * @param interrupt whether the current request is interrupted
   */
  @Override
  public void close(boolean interrupt) {
    if (state.getAndSet(ConnectionState.ENDED) == ConnectionState.IDLE) {
      try {
        context.serverSocket().close();
      } catch (UncheckedIOException e) {
        // The client has closed the connection already.
      }
    } else if (interrupt && thread != null) {
      thread.interrupt();
    }
  }

  /**
   * Recognizes requests that append events. Their failures have to say whether any event may have
   * been appended.
   */
  private static final class ProducingPath {
    private static final String METHOD = "POST ";
    private static final String PATH = "/events";
    private static final String TRANSACTION = "/transaction";

    private ProducingPath() {}

    /**
     * Returns whether a request with this first line appends events, even if the request is not
     * well-formed. Each byte of the line is one character.
     */
    static boolean isIn(String line) {
      if (!line.startsWith(METHOD)) {
        return false;
      }
      if (line.startsWith(PATH, METHOD.length())) {
        return true;
      }
      // The path is encoded or has a host before it, which is rare enough for a slower check.
      String target = line.substring(METHOD.length()).toLowerCase(Locale.ROOT);
      int scheme = target.indexOf("://");
      int path = scheme < 0 ? 0 : Math.max(0, target.indexOf('/', scheme + 3));
      int end = path;
      while (end < target.length() && " ?".indexOf(target.charAt(end)) < 0) {
        end++;
      }
      String decoded = PercentEncoding.decode(target.substring(path, end), false);
      return decoded != null && (decoded.startsWith(PATH) || decoded.startsWith(TRANSACTION));
    }
  }
}
