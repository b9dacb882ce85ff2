package io.ottla.http.wire.connection;

import io.ottla.security.authentication.QuotaTracker;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.internal.HttpConnection;
import org.jspecify.annotations.Nullable;

/**
 * A client's state for one request in flight. Used by the request's thread, but any thread may call
 * {@link #disconnect}. Compared by identity.
 */
public final class MonitoredClient implements AutoCloseable {
  private final Request request;
  private final ClientConnection connection;
  private final HttpVersion version;
  private final boolean isProduce;
  private final StallTimer receiveTimer = new StallTimer();
  private final StallTimer sendTimer = new StallTimer();

  /** Guards {@link #listeners}, {@link #closed} and changes of {@link #disconnected}. */
  private final ReentrantLock lock = new ReentrantLock();

  private List<Runnable> listeners = List.of();
  private boolean closed;
  private volatile boolean disconnected;
  private @Nullable DisconnectDetector detector;
  private int status;
  private long sentBytes;

  /** Tracks the principal's quota usage. Set after authentication. */
  private volatile QuotaTracker quotaTracker = QuotaTracker.UNLIMITED;

  /**
   * Creates the state of a request. Call {@link #close} before Jetty is told that it is complete.
   *
   * @param isProduce whether the request may append events
   */
  public MonitoredClient(Request request, boolean isProduce) {
    this.request = request;
    this.connection =
        ClientConnection.of(request.getConnectionMetaData().getConnection().getEndPoint());
    this.version = request.getConnectionMetaData().getHttpVersion();
    this.isProduce = isProduce;
  }

  /** Makes Jetty report a failure of the request, and tolerate a handler that waits for long. */
  public void listenForFailures() {
    request.addIdleTimeoutListener(_ -> false);
    request.addFailureListener(_ -> {
      if (isMultiplexed()) {
        notifyDisconnected();
      }
    });
  }

  public ClientConnection connection() {
    return connection;
  }

  /** Returns whether the request shares its connection with concurrent ones, as in HTTP/2. */
  public boolean isMultiplexed() {
    return version == HttpVersion.HTTP_2;
  }

  /** Returns whether the response may use the chunked transfer coding. */
  public boolean supportsChunks() {
    return version == HttpVersion.HTTP_1_1;
  }

  /** Returns whether the client's request may append events. */
  public boolean isProduce() {
    return isProduce;
  }

  /** Returns the {@link System#nanoTime} at which the request began to arrive. */
  public long startNanos() {
    return request.getBeginNanoTime();
  }

  /** Returns the timer of the waits for the request's body. */
  public StallTimer receiveTimer() {
    return receiveTimer;
  }

  /** Returns the timer of the waits for the client to read the response. */
  public StallTimer sendTimer() {
    return sendTimer;
  }

  /** Charges the rest of the request to the given principal's quotas. */
  public void setQuotaTracker(QuotaTracker tracker) {
    quotaTracker = tracker;
  }

  /** Returns the principal's quota tracker, which is unlimited until one is set. */
  public QuotaTracker quotaTracker() {
    return quotaTracker;
  }

  /** Returns the response status, or 0 if the client disconnected before the response was sent. */
  public int status() {
    return status;
  }

  /** Returns the number of bytes of the response body that have been sent. */
  public long sentBytes() {
    return sentBytes;
  }

  /** Records that the headers or a further part of the response have been sent. */
  public void recordSent(int responseStatus, long bodyBytes) {
    status = responseStatus;
    sentBytes += bodyBytes;
  }

  /**
   * Registers a callback that runs on another thread if the client disconnects before the request
   * is complete. The request's body must have been read.
   */
  public void onDisconnect(Runnable callback) {
    lock.lock();
    try {
      if (disconnected) {
        runAsync(callback);
        return;
      }
      listeners = new ArrayList<>(listeners);
      listeners.add(callback);
    } finally {
      lock.unlock();
    }
    if (detector == null
        && request.getConnectionMetaData().getConnection() instanceof HttpConnection http1) {
      detector = new DisconnectDetector(http1, this::notifyDisconnected);
      detector.start();
    }
  }

  private void notifyDisconnected() {
    lock.lock();
    try {
      disconnected = true;
      listeners.forEach(MonitoredClient::runAsync);
      listeners = List.of();
    } finally {
      lock.unlock();
    }
  }

  private static void runAsync(Runnable callback) {
    Thread.ofVirtual().name("client-disconnected").start(callback);
  }

  /** Returns whether the request's HTTP/2 stream has failed, so that nothing can be sent on it. */
  public boolean isReset() {
    return disconnected && isMultiplexed();
  }

  /**
   * Aborts the request and any read or write in progress, without blocking. With HTTP/2, the first
   * call only resets the request's stream. That cannot end a write to a stalled socket, so a second
   * call closes the connection.
   */
  public void disconnect() {
    if (!tryReset()) {
      connection.close();
    }
    notifyDisconnected();
  }

  /**
   * Returns false if only closing the connection can end the request. Holds the lock, because Jetty
   * reuses the state of a completed request for another one.
   */
  private boolean tryReset() {
    lock.lock();
    try {
      if (closed) {
        return true;
      }
      if (!isMultiplexed() || disconnected) {
        return false;
      }
      request.fail(new EofException("disconnected by the server"));
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Ends disconnect detection. From now on, {@link #disconnect} has no effect. */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      listeners = List.of();
    } finally {
      lock.unlock();
    }
    if (detector != null) {
      detector.stop();
    }
  }
}
