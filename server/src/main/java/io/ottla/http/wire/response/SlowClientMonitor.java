package io.ottla.http.wire.response;

import io.ottla.http.problem.HttpErrors;
import io.ottla.http.wire.connection.ClientConnection;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Enforces deadlines on receiving a request and on writing a response. Jetty has only idle
 * timeouts, which every byte restarts.
 *
 * <p>A TLS handshake and a request must each be received within the request timeout. For a request,
 * it runs from the first byte to the end of the body, and the error is 408. It does not apply to a
 * body that a streaming handler reads. Each chunk of a response must be written within the write
 * timeout.
 *
 * <h2>Invariant</h2>
 *
 * The monitor never responds. It ends the wait of the thread that receives a request, and that
 * thread either handles the request or reports the error. A 408 can therefore safely state that
 * nothing was appended, even if the process pauses at any point.
 *
 * <h2>Threads</h2>
 *
 * Thread-safe. A background thread checks once per second and never blocks on a client.
 */
public final class SlowClientMonitor implements AutoCloseable {
  private static final ServiceError TIMED_OUT =
      ServiceError.of(ErrorCode.REQUEST_TIMEOUT, "Timed out receiving the request.");

  /** The maximum time that a response waits for other responses to release memory. */
  public static final Duration RESPONSE_MEMORY_TIMEOUT = Duration.ofSeconds(5);

  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final SocketQueues socketQueues = new SocketQueues();
  private final HttpTimeouts limits;
  private final LongSupplier nanoTime;
  private final RecurringTask timeoutTask;

  /** What is being received, and the time at which it began to arrive. */
  private final ConcurrentHashMap<Receiver, Long> receiving = new ConcurrentHashMap<>();

  /** The clients with a write in progress, and the time at which each write started. */
  private final ConcurrentHashMap<MonitoredClient, Long> pendingWrites = new ConcurrentHashMap<>();

  /** The memory pool for responses that have not been fully written. */
  private final MemoryPool responsePool;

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

  /** Something that waits for a client's bytes. Compared by identity. */
  @FunctionalInterface
  public interface Receiver {
    /**
     * Ends the wait without blocking. Called at every check until {@link #endReceive}.
     *
     * @param error 408, or 503 during shutdown
     */
    void expire(ServiceError error);

    /** Returns whether this is a request that no handler has, and whose response is outstanding. */
    default boolean isUnansweredHead() {
      return false;
    }
  }

  private SlowClientMonitor(HttpTimeouts limits, LongSupplier nanoTime, Duration checkInterval) {
    this.timeoutTask = RecurringTask.onDemand("slow-clients", checkInterval, this::enforceTimeouts);
    this.limits = limits;
    this.nanoTime = nanoTime;
    this.responsePool = new MemoryPool(limits.responsePoolBytes());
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
   * Starts the request timeout.
   *
   * @param startNanos the {@link System#nanoTime} at which the first byte arrived
   */
  public void beginReceive(Receiver receiver, long startNanos) {
    receiving.put(receiver, nanoTime.getAsLong() - (System.nanoTime() - startNanos));
    timeoutTask.wakeUp();
  }

  /** Stops the request timeout, if it is running. */
  public void endReceive(Receiver receiver) {
    receiving.remove(receiver);
  }

  /**
   * Returns the number of sent bytes that the client has not read, or empty if it is currently
   * unknown.
   *
   * @param lastSendNanos the time at which the last byte was sent
   */
  OptionalLong unreadBytes(ClientConnection connection, long lastSendNanos) {
    return connection
        .localAddress()
        .map(local -> socketQueues.unreadBytes(local, connection.address(), lastSendNanos))
        .orElse(OptionalLong.empty());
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

  /** Starts the write timeout before a chunk is written. */
  void beginWrite(MonitoredClient client) {
    pendingWrites.put(client, nanoTime.getAsLong());
    timeoutTask.wakeUp();
  }

  /** Stops the write timeout after a write has completed or failed. */
  void endWrite(MonitoredClient client) {
    pendingWrites.remove(client);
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
    expireRequests(timeout, HttpErrors.STOPPING);
    closeStalled(timeout);
  }

  /** Returns whether a client has sent part of a request's head, and has no response yet. */
  public boolean hasUnansweredHeads() {
    return receiving.keySet().stream().anyMatch(Receiver::isUnansweredHead);
  }

  /** Expires all unfinished heads during shutdown, whatever their age. */
  public void expireHeadsForShutdown() {
    receiving.keySet().stream()
        .filter(Receiver::isUnansweredHead)
        .forEach(head -> head.expire(HttpErrors.STOPPING));
  }

  private void expireRequests(Duration timeout, ServiceError error) {
    long now = nanoTime.getAsLong();
    receiving.forEach((receiver, startNanos) -> {
      if (now - startNanos > timeout.toNanos()) {
        receiver.expire(error);
      }
    });
  }

  private void closeStalled(Duration timeout) {
    long now = nanoTime.getAsLong();
    pendingWrites.forEach((client, startNanos) -> {
      if (now - startNanos > timeout.toNanos()) {
        client.disconnect(); // the writing thread then calls endWrite()
      }
    });
  }

  @Override
  public void close() {
    timeoutTask.close();
  }
}
