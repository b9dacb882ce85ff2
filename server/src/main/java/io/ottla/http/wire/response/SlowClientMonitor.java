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
 * Enforces read and write timeouts on client connections. Helidon closes idle connections, but
 * waits indefinitely in the middle of a request or response.
 *
 * <p>A request must be received within the request timeout, measured from its request line to the
 * end of its body, or it fails with 408. This does not apply to a body that a streaming handler
 * reads. Each chunk of a response must be written within the write timeout. When the response
 * memory pool is exhausted, stalled clients are disconnected early, oldest stall first.
 *
 * <h2>Invariant</h2>
 *
 * A request is either handled by its own thread or expired by this monitor, never both. The first
 * to change its {@link RequestState} wins. An expired request is never handled, so its response can
 * safely state that nothing was appended, even if the process pauses at any point.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. A background thread checks once per second and never blocks on a client. The 408
 * response is written by a virtual thread and is itself subject to the write timeout.
 */
public final class SlowClientMonitor implements AutoCloseable {
  private static final Problem TIMED_OUT =
      Problem.of(408, "request_timeout", "Timed out receiving the request.");

  private static final long STALL_THRESHOLD_NANOS = Duration.ofMillis(250).toNanos();
  private static final long EVICTION_INTERVAL_NANOS = Duration.ofMillis(10).toNanos();

  /** The maximum time that a response waits for other responses to release memory. */
  public static final Duration RESPONSE_MEMORY_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final SocketQueues socketQueues = new SocketQueues();
  private final HttpTimeouts limits;
  private final LongSupplier nanoTime;
  private final RecurringTask timeoutTask;

  /** The requests being received, by reader thread. */
  private final ConcurrentHashMap<Thread, MonitoredClient> receiving = new ConcurrentHashMap<>();

  /** The clients with a write in progress, and the time at which each write started. */
  private final ConcurrentHashMap<MonitoredClient, Long> pendingWrites = new ConcurrentHashMap<>();

  /** The memory pool for responses that have not been fully written. */
  private final MemoryPool responsePool;

  private final AtomicLong lastEvictionNanos;

  /**
   * The limits that the monitor enforces or provides to body readers.
   *
   * @param requestTimeout the time allowed for receiving a request
   * @param writeTimeout the time allowed for writing one chunk of a response
   * @param idleTimeout how long a streamed request body may go without data
   * @param responsePoolBytes the total memory for responses that have not been fully written
   */
  public record HttpTimeouts(
      Duration requestTimeout,
      Duration writeTimeout,
      Duration idleTimeout,
      long responsePoolBytes) {}

  /** Determines which thread responds to a request. Changes exactly once. */
  private enum RequestState {
    /** The request has not been fully received. */
    RECEIVING,
    /** The request's own thread handles it and responds. */
    RECEIVED,
    /** The request is never handled. The monitor responds with 408, or with 503 during shutdown. */
    EXPIRED
  }

  /** A client's state for one in-flight request. Compared by identity. */
  public static final class MonitoredClient {
    private final ConnectionContext connection;
    private final long startNanos;
    private final boolean isProduce;
    private final AtomicReference<RequestState> state =
        new AtomicReference<>(RequestState.RECEIVING);

    /**
     * Released once the response to an expired request has been written or the write has failed.
     */
    private final CountDownLatch timeoutResponseSent = new CountDownLatch(1);

    /** Written by the thread that sends the response, and read by the request's thread. */
    private int status;

    private long sentBytes;

    /** Tracks the principal's quota usage. Set after authentication. */
    private volatile QuotaTracker quotaTracker = QuotaTracker.UNLIMITED;

    private MonitoredClient(ConnectionContext connection, long startNanos, boolean isProduce) {
      this.connection = connection;
      this.startNanos = startNanos;
      this.isProduce = isProduce;
    }

    public ConnectionContext connection() {
      return connection;
    }

    /** Charges the rest of the request to the given principal's quotas. */
    public void setQuotaTracker(QuotaTracker tracker) {
      quotaTracker = tracker;
    }

    /** Returns the principal's quota tracker, which is unlimited until one is set. */
    public QuotaTracker quotaTracker() {
      return quotaTracker;
    }

    /** Closes the connection, aborting any read or write in progress. */
    public void disconnect() {
      closeSocket(this);
    }

    /** Returns when the request line was received, on the monitor's nanosecond clock. */
    public long startNanos() {
      return startNanos;
    }

    /**
     * Returns the response status, or 0 if the client disconnected before the response was sent.
     */
    public int status() {
      return status;
    }

    /** Returns the number of response bytes sent, including headers. */
    public long sentBytes() {
      return sentBytes;
    }

    /** Records the status and size of a complete or partial response. */
    void recordResponse(int responseStatus, long bytes) {
      status = responseStatus;
      sentBytes = bytes;
    }

    /** Returns whether the client's request may append events. */
    public boolean isProduce() {
      return isProduce;
    }
  }

  private SlowClientMonitor(HttpTimeouts limits, LongSupplier nanoTime, Duration checkInterval) {
    this.timeoutTask = RecurringTask.onDemand("slow-clients", checkInterval, this::enforceTimeouts);
    this.limits = limits;
    this.nanoTime = nanoTime;
    this.lastEvictionNanos = new AtomicLong(nanoTime.getAsLong());
    this.responsePool = new MemoryPool(limits.responsePoolBytes(), this::reclaimMemory);
  }

  /** Creates a monitor and starts its thread. */
  public static SlowClientMonitor start(HttpTimeouts limits) {
    return start(limits, System::nanoTime, CHECK_INTERVAL);
  }

  /**
   * Creates a monitor with a custom clock and starts its thread.
   *
   * @param checkInterval the interval between timeout checks
   */
  public static SlowClientMonitor start(
      HttpTimeouts limits, LongSupplier nanoTime, Duration checkInterval) {
    SlowClientMonitor monitor = new SlowClientMonitor(limits, nanoTime, checkInterval);
    monitor.timeoutTask.start(Thread.ofPlatform().daemon());
    return monitor;
  }

  /**
   * Starts the timeout for a request whose request line the current thread has just read.
   *
   * @param isProduce whether the request may append events
   */
  public MonitoredClient register(ConnectionContext connection, boolean isProduce) {
    MonitoredClient client = new MonitoredClient(connection, nanoTime.getAsLong(), isProduce);
    receiving.put(Thread.currentThread(), client);
    timeoutTask.wakeUp();
    return client;
  }

  /**
   * Returns the number of sent bytes that the client has not read, or empty if it is currently
   * unknown.
   *
   * @param lastSendNanos the time at which the last byte was sent
   */
  OptionalLong unreadBytes(MonitoredClient client, long lastSendNanos) {
    return client.connection().localPeer().address() instanceof InetSocketAddress local
            && client.connection().remotePeer().address() instanceof InetSocketAddress remote
        ? socketQueues.unreadBytes(local, remote, lastSendNanos)
        : OptionalLong.empty();
  }

  /** Returns the configured limits. */
  public HttpTimeouts limits() {
    return limits;
  }

  /** Returns the clock by which the timeouts expire. */
  public LongSupplier nanoTime() {
    return nanoTime;
  }

  /** Returns the memory pool for responses. */
  public MemoryPool responsePool() {
    return responsePool;
  }

  /**
   * Returns the client whose request the current thread is receiving, or null once the request has
   * been received or has expired.
   */
  @Nullable MonitoredClient currentClient() {
    return receiving.get(Thread.currentThread());
  }

  /**
   * Stops the request timeout and takes ownership of the request for the current thread. Call this
   * once the request has been received or will not be read further. Idempotent.
   *
   * <p>If the request has already expired, blocks until the monitor has responded or the write
   * timeout elapses.
   *
   * @return true if this thread may respond; false if the request expired, in which case it must
   *     not be handled and nothing may be written
   */
  public boolean tryMarkReceived(MonitoredClient client) {
    if (client.state.compareAndSet(RequestState.RECEIVING, RequestState.RECEIVED)) {
      receiving.remove(Thread.currentThread(), client);
    }
    if (client.state.get() == RequestState.RECEIVED) {
      return true;
    }
    try {
      // Wait for the timeout response, because the connection is closed when this thread ends.
      var _ =
          client.timeoutResponseSent.await(limits.writeTimeout().toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return false;
  }

  /** Starts or restarts the write timeout before a chunk is written. */
  void beginWrite(MonitoredClient client) {
    pendingWrites.put(client, nanoTime.getAsLong());
    timeoutTask.wakeUp();
  }

  /** Stops the write timeout after a write has completed or failed. */
  void endWrite(MonitoredClient client) {
    pendingWrites.remove(client);
  }

  /**
   * Disconnects the client with the oldest stalled write. Rate-limited, so that one scan serves all
   * threads waiting for memory.
   */
  private void reclaimMemory() {
    long nowNanos = nanoTime.getAsLong();
    long lastNanos = lastEvictionNanos.get();
    if (nowNanos - lastNanos >= EVICTION_INTERVAL_NANOS
        && lastEvictionNanos.compareAndSet(lastNanos, nowNanos)) {
      closeOldestStalled(nowNanos);
    }
  }

  private void closeOldestStalled(long nowNanos) {
    pendingWrites.entrySet().stream()
        .filter(entry -> nowNanos - entry.getValue() > STALL_THRESHOLD_NANOS)
        .min(Comparator.comparingLong(entry -> entry.getValue() - nowNanos))
        .ifPresent(entry -> closeSocket(entry.getKey()));
  }

  private Duration enforceTimeouts() {
    expireRequests(limits.requestTimeout(), TIMED_OUT);
    closeStalled(limits.writeTimeout());
    return RecurringTask.repeatIf(!receiving.isEmpty() || !pendingWrites.isEmpty());
  }

  /**
   * Expires incomplete requests and disconnects stalled clients during shutdown.
   *
   * @param timeout replaces the request and write timeouts
   */
  public void expireForShutdown(Duration timeout) {
    expireRequests(timeout, Problem.STOPPING);
    closeStalled(timeout);
  }

  private void expireRequests(Duration timeout, Problem problem) {
    long now = nanoTime.getAsLong();
    receiving.forEach(
        (thread, client) -> {
          if (now - client.startNanos > timeout.toNanos()
              && client.state.compareAndSet(RequestState.RECEIVING, RequestState.EXPIRED)) {
            Thread.ofVirtual()
                .name("request-timeout")
                .start(() -> sendTimeoutResponse(thread, client, problem));
          }
        });
  }

  private void closeStalled(Duration timeout) {
    long now = nanoTime.getAsLong();
    pendingWrites.forEach(
        (client, startNanos) -> {
          if (now - startNanos > timeout.toNanos()) {
            closeSocket(client); // the writing thread then calls endWrite()
          }
        });
  }

  /**
   * Responds to an expired request and closes its connection. There is no concurrent writer,
   * because the request's own thread is either reading or waiting in {@link #tryMarkReceived}.
   */
  private void sendTimeoutResponse(Thread thread, MonitoredClient client, Problem problem) {
    Reply.Buffered reply =
        Reply.problem(client.isProduce ? problem.withDefaultAppended(Appended.NO) : problem);
    int lengthBytes = reply.body().lengthBytes();
    JsonBuffer response = ReplyHead.encode(reply, ReplyHead.Persistence.CLOSE, lengthBytes);
    response.raw(reply.body().array(), 0, lengthBytes);
    beginWrite(client);
    try {
      client
          .connection
          .dataWriter()
          .writeNow(BufferData.create(response.array(), 0, response.lengthBytes()));
      client.recordResponse(problem.status(), response.lengthBytes());
    } catch (RuntimeException e) {
      // The connection is already closed.
    } finally {
      endWrite(client);
      closeSocket(client);
      client.timeoutResponseSent.countDown();
      receiving.remove(thread, client);
    }
  }

  private static void closeSocket(MonitoredClient client) {
    try {
      client.connection.serverSocket().close();
    } catch (RuntimeException e) {
      // The connection is already closed.
    }
  }

  @Override
  public void close() {
    timeoutTask.close();
  }
}
