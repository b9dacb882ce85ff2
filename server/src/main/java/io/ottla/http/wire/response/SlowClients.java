package io.ottla.http.wire.response;

import io.helidon.common.buffers.BufferData;
import io.helidon.webserver.ConnectionContext;
import io.ottla.http.json.JsonBuffer;
import io.ottla.http.problem.Problem;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.Appended;
import io.ottla.security.authentication.QuotaTracker;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Comparator;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Closes the connections of clients that do not send or receive in time. A request has to arrive
 * from its first line to the end of its body, else it is answered with 408. This does not apply
 * once a handler reads the body itself as it arrives. Each piece of an answer has to be taken in
 * time, too.
 *
 * <p>While there is no memory for more answers, the clients that have stalled longest are closed
 * before their time. Helidon closes idle connections by itself, but waits for ever within a request
 * or an answer.
 *
 * <h2>Always true</h2>
 *
 * A request is answered by its own thread or given up here, never both. The first to change its
 * {@link RequestFate} decides. A request that was given up is not handled afterwards. So its answer
 * may say that nothing was appended, however long this process was paused between two lines.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. One thread of its own looks every second and never waits for a client. A virtual
 * thread writes the 408, which is timed like any other answer.
 */
public final class SlowClients implements AutoCloseable {
  private static final Problem TIMED_OUT =
      Problem.of(408, "request_timeout", "The request did not arrive in time.");

  private static final long STALLED_NANOS = Duration.ofMillis(250).toNanos();
  private static final long PAUSE_NANOS = Duration.ofMillis(10).toNanos();

  /** The longest time that an answer waits for memory, until other answers are taken or closed. */
  public static final Duration ROOM_PATIENCE = Duration.ofSeconds(5);

  private static final Duration LOOK = Duration.ofSeconds(1);

  private final SocketQueues queues = new SocketQueues();
  private final HttpTimeouts limits;
  private final LongSupplier nanoTime;
  private final RecurringTask watch;

  /** The requests that are arriving, by the thread that reads them. */
  private final ConcurrentHashMap<Thread, WatchedClient> arriving = new ConcurrentHashMap<>();

  /**
   * The clients that have not taken a piece of their answer yet, with the time at which it was
   * sent.
   */
  private final ConcurrentHashMap<WatchedClient, Long> taking = new ConcurrentHashMap<>();

  /** The memory that all answers hold together until they are taken. */
  private final MemoryPool answers;

  private final AtomicLong lookedAtNanos;

  /**
   * The limits of a server's patience.
   *
   * @param arrival the time in which a request has to arrive
   * @param piece the time in which a piece of an answer has to be taken
   * @param silence the longest time for which a streamed body may be silent
   * @param heldBytes the memory that all answers may hold together until they are taken
   */
  public record HttpTimeouts(Duration arrival, Duration piece, Duration silence, long heldBytes) {}

  /** The state that decides which thread answers a request. It changes once. */
  private enum RequestFate {
    /** The request has not arrived completely. */
    ARRIVING,
    /** The request's own thread handles and answers it. */
    ARRIVED,
    /**
     * The request is answered with 408, or with 503 if the server is stopping. It is never handled.
     */
    GIVEN_UP
  }

  /** A client with a request under way. Compared by identity. */
  public static final class WatchedClient {
    private final ConnectionContext connection;
    private final long sinceNanos;
    private final boolean produces;
    private final AtomicReference<RequestFate> fate = new AtomicReference<>(RequestFate.ARRIVING);

    /** Opened when a request that was given up has its answer, or can have none. */
    private final CountDownLatch answered = new CountDownLatch(1);

    /** The answer so far, which the answering thread notes for the request's own thread. */
    private int status;

    private long sentBytes;

    /** Measures what the caller uses. Set once the caller is known. */
    private volatile QuotaTracker meter = QuotaTracker.UNLIMITED;

    private WatchedClient(ConnectionContext connection, long sinceNanos, boolean produces) {
      this.connection = connection;
      this.sinceNanos = sinceNanos;
      this.produces = produces;
    }

    public ConnectionContext connection() {
      return connection;
    }

    /** Has the rest of the request measured against its caller's limits. */
    public void measureBy(QuotaTracker ofCaller) {
      meter = ofCaller;
    }

    /** Measures what the caller uses. */
    public QuotaTracker meter() {
      return meter;
    }

    /** Closes the client's connection, whatever happens on it. */
    public void disconnect() {
      close(this);
    }

    /** The time at which the request's first line had arrived. */
    public long sinceNanos() {
      return sinceNanos;
    }

    /** The status of the answer; 0 if the client was gone before it could be sent. */
    public int status() {
      return status;
    }

    /** The number of bytes of the answer that were sent, its head included. */
    public long sentBytes() {
      return sentBytes;
    }

    /** Notes an answer, or what was sent of it. */
    void answered(int withStatus, long bytes) {
      status = withStatus;
      sentBytes = bytes;
    }

    /** Returns whether the client's request may append events. */
    public boolean produces() {
      return produces;
    }
  }

  private SlowClients(HttpTimeouts limits, LongSupplier nanoTime, Duration lookEvery) {
    this.watch = new RecurringTask("slow-clients", lookEvery, this::look);
    this.limits = limits;
    this.nanoTime = nanoTime;
    this.lookedAtNanos = new AtomicLong(nanoTime.getAsLong());
    this.answers = new MemoryPool(limits.heldBytes(), this::makeRoom);
  }

  /** Starts to look for slow clients. */
  public static SlowClients start(HttpTimeouts limits) {
    return start(limits, System::nanoTime, LOOK);
  }

  /**
   * Starts to look for slow clients by another clock.
   *
   * @param lookEvery the pause between two looks
   */
  public static SlowClients start(HttpTimeouts limits, LongSupplier nanoTime, Duration lookEvery) {
    SlowClients slowClients = new SlowClients(limits, nanoTime, lookEvery);
    slowClients.watch.start(Thread.ofPlatform().daemon());
    return slowClients;
  }

  /**
   * Registers a request whose first line the current thread has read.
   *
   * @param produces whether the request may append events
   */
  public WatchedClient begin(ConnectionContext connection, boolean produces) {
    WatchedClient client = new WatchedClient(connection, nanoTime.getAsLong(), produces);
    arriving.put(Thread.currentThread(), client);
    return client;
  }

  /**
   * Returns the number of sent bytes that the client has not read; empty if this is not known now.
   *
   * @param sinceNanos the time at which the last byte was sent
   */
  OptionalLong unreadBytes(WatchedClient client, long sinceNanos) {
    return client.connection().localPeer().address() instanceof InetSocketAddress near
            && client.connection().remotePeer().address() instanceof InetSocketAddress far
        ? queues.unreadBytes(near, far, sinceNanos)
        : OptionalLong.empty();
  }

  /** The limits of this server's patience. */
  public HttpTimeouts limits() {
    return limits;
  }

  /** The memory for answers. */
  public MemoryPool answers() {
    return answers;
  }

  /**
   * Returns the client of the current thread's request; null once the request has arrived or was
   * given up.
   */
  @Nullable WatchedClient sender() {
    return arriving.get(Thread.currentThread());
  }

  /**
   * Claims the current thread's request, so that this thread may answer it. Called when the request
   * has arrived, or will not arrive.
   *
   * @return whether this thread may answer. If not, the request was given up: it must not be
   *     handled, and nothing may be written. The other answer has been written by then, or its time
   *     is over
   */
  public boolean arrived(WatchedClient client) {
    if (client.fate.compareAndSet(RequestFate.ARRIVING, RequestFate.ARRIVED)) {
      arriving.remove(Thread.currentThread(), client);
    }
    if (client.fate.get() == RequestFate.ARRIVED) {
      return true;
    }
    try {
      // The connection is closed when this thread ends.
      var _ = client.answered.await(limits.piece().toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /** Notes that a piece of an answer is about to be written. */
  void writing(WatchedClient client) {
    taking.put(client, nanoTime.getAsLong());
  }

  /** Notes that the client has taken everything, or never will. */
  void written(WatchedClient client) {
    taking.remove(client);
  }

  /**
   * Closes the client that has stalled longest. One look serves all threads that wait for memory.
   */
  private void makeRoom() {
    long nowNanos = nanoTime.getAsLong();
    long lookedNanos = lookedAtNanos.get();
    if (nowNanos - lookedNanos >= PAUSE_NANOS
        && lookedAtNanos.compareAndSet(lookedNanos, nowNanos)) {
      closeLongestStalled(nowNanos);
    }
  }

  private void closeLongestStalled(long nowNanos) {
    taking.entrySet().stream()
        .filter(entry -> nowNanos - entry.getValue() > STALLED_NANOS)
        .min(Comparator.comparingLong(entry -> entry.getValue() - nowNanos))
        .ifPresent(entry -> close(entry.getKey()));
  }

  private void look() {
    giveUp(limits.arrival(), TIMED_OUT);
    closeStalled(limits.piece());
  }

  /**
   * Gives up requests that have not arrived, and closes clients that take nothing. Called while the
   * server stops.
   *
   * @param patience the time that they have had in any case
   */
  public void hurry(Duration patience) {
    giveUp(patience, Problem.STOPPING);
    closeStalled(patience);
  }

  private void giveUp(Duration patience, Problem problem) {
    long now = nanoTime.getAsLong();
    arriving.forEach(
        (thread, client) -> {
          if (now - client.sinceNanos > patience.toNanos()
              && client.fate.compareAndSet(RequestFate.ARRIVING, RequestFate.GIVEN_UP)) {
            Thread.ofVirtual().name("request-timeout").start(() -> giveUp(thread, client, problem));
          }
        });
  }

  private void closeStalled(Duration patience) {
    long now = nanoTime.getAsLong();
    taking.forEach(
        (client, sinceNanos) -> {
          if (now - sinceNanos > patience.toNanos()) {
            close(client); // its own thread then calls written()
          }
        });
  }

  /**
   * Answers a request that was given up. The request's own thread reads, or waits in {@link
   * #arrived}, so that nobody else writes.
   */
  private void giveUp(Thread thread, WatchedClient client, Problem problem) {
    Reply.Whole reply =
        Reply.problem(client.produces ? problem.withAppendedUnlessSaid(Appended.NO) : problem);
    int lengthBytes = reply.body().lengthBytes();
    JsonBuffer answer = ReplyHead.of(reply, ReplyHead.Persistence.CLOSES, lengthBytes);
    answer.raw(reply.body().array(), 0, lengthBytes);
    writing(client);
    try {
      client
          .connection
          .dataWriter()
          .writeNow(BufferData.create(answer.array(), 0, answer.lengthBytes()));
      client.answered(problem.status(), answer.lengthBytes());
    } catch (RuntimeException e) {
      // The connection is closed already.
    } finally {
      written(client);
      close(client);
      client.answered.countDown();
      arriving.remove(thread, client);
    }
  }

  private static void close(WatchedClient client) {
    try {
      client.connection.serverSocket().close();
    } catch (RuntimeException e) {
      // The connection is closed already.
    }
  }

  @Override
  public void close() {
    watch.close();
  }
}
