package io.ottla.http.server;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.security.AddressQuotas;
import io.ottla.http.wire.connection.ClientConnection;
import io.ottla.http.wire.connection.CloseConnectionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Limits the connections per client address, and the concurrent requests of HTTP/2 connections.
 * Jetty limits the total number of connections. Thread-safe.
 *
 * <p>The memory budget allows for one request per connection. Each further concurrent request
 * therefore counts as a connection, against both limits.
 */
final class OpenConnections {
  /** The connections and requests over a limit that may be waiting to receive the error. */
  private static final int MAX_REJECTIONS = 64;

  private final int maxConnections;
  private final AddressQuotas addressQuotas;
  private final AtomicInteger count = new AtomicInteger();
  private final Semaphore rejections = new Semaphore(MAX_REJECTIONS);

  OpenConnections(int maxConnections, AddressLimit addressLimit) {
    this.maxConnections = maxConnections;
    this.addressQuotas = new AddressQuotas("too_many_connections", "connections", addressLimit);
  }

  /**
   * Counts a new connection, and marks it if it exceeds its address's limit.
   *
   * @return true if the caller must later call {@link #release}; false if it must close the
   *     connection at once
   */
  boolean tryAcquire(ClientConnection connection) {
    if (addressQuotas.tryAcquire(connection.address())) {
      count.incrementAndGet();
      return true;
    }
    connection.markOverQuota();
    return rejections.tryAcquire();
  }

  /** Stops counting a closed connection. */
  void release(ClientConnection connection) {
    if (connection.isOverQuota()) {
      rejections.release();
    } else {
      releaseOne(connection);
    }
  }

  /**
   * What a request in flight occupies until it is closed.
   *
   * @param rejection the 429 or 503 to respond with if the request exceeds a limit
   */
  record Permit(@Nullable Problem rejection, Runnable release) implements AutoCloseable {
    @Override
    public void close() {
      release.run();
    }
  }

  /**
   * Counts a request, also a malformed one.
   *
   * @throws CloseConnectionException if it exceeds a limit, and so do too many others
   */
  Permit beginRequest(ClientConnection connection) {
    if (connection.isOverQuota()) {
      return new Permit(addressQuotas.quotaExceeded(), () -> {});
    }
    if (connection.hasRequest().compareAndSet(false, true)) {
      return new Permit(null, () -> connection.hasRequest().set(false));
    }
    if (!addressQuotas.tryAcquire(connection.address())) {
      return reject(addressQuotas.quotaExceeded());
    }
    if (count.incrementAndGet() > maxConnections) {
      releaseOne(connection);
      return reject(ProblemException.overloaded().problem());
    }
    return new Permit(null, () -> releaseOne(connection));
  }

  private Permit reject(Problem problem) {
    if (!rejections.tryAcquire()) {
      throw new CloseConnectionException("Too many requests are being rejected.");
    }
    return new Permit(problem, rejections::release);
  }

  private void releaseOne(ClientConnection connection) {
    count.decrementAndGet();
    addressQuotas.release(connection.address());
  }
}
