package io.ottla.service.webhook;

import io.ottla.platform.disk.Descriptors;
import io.ottla.service.webhook.EndpointConnection.Route;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * The connections to endpoints that wait for another request. If there are too many, the least
 * recently used one is closed. Thread-safe; all mutable fields are guarded by {@code this}.
 */
final class IdleConnections {
  /** With a low limit on open files, the logs and the clients need nearly all of them. */
  static final int MAX_CONNECTIONS = Math.min(256, Descriptors.limit() / 64);

  /** Shorter than the time after which firewalls and NAT gateways silently drop a connection. */
  static final Duration MAX_IDLE_TIME = Duration.ofSeconds(30);

  private final LongSupplier nanoClock;

  /** The most recently used connection is first. */
  private final Deque<Entry> entries = new ArrayDeque<>();

  private boolean isClosed;

  private record Entry(EndpointConnection connection, long sinceNanos) {}

  IdleConnections(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /**
   * Removes and returns a connection for a request, if there is one.
   *
   * @param addresses those that {@link EndpointPolicy} allows for this request. The connection's
   *     address is one of them
   */
  Optional<EndpointConnection> take(Route route, List<InetAddress> addresses) {
    closeExpired();
    Optional<EndpointConnection> found = remove(route, addresses);
    while (found.isPresent() && !found.get().isQuiet()) {
      found.get().close();
      found = remove(route, addresses);
    }
    return found;
  }

  private synchronized Optional<EndpointConnection> remove(
      Route route, List<InetAddress> addresses) {
    for (Iterator<Entry> iterator = entries.iterator(); iterator.hasNext(); ) {
      EndpointConnection connection = iterator.next().connection();
      if (connection.route().equals(route) && addresses.contains(connection.address())) {
        iterator.remove();
        return Optional.of(connection);
      }
    }
    return Optional.empty();
  }

  /** Takes ownership of a connection whose request and response are complete. */
  void add(EndpointConnection connection) {
    synchronized (this) {
      entries.addFirst(new Entry(connection, nanoClock.getAsLong()));
    }
    closeExpired();
  }

  /** Closes the connections that exceed a limit. Does not block. */
  void closeExpired() {
    List<Entry> expired = new ArrayList<>();
    synchronized (this) {
      while (!entries.isEmpty()
          && (isClosed
              || entries.size() > MAX_CONNECTIONS
              || nanoClock.getAsLong() - entries.getLast().sinceNanos()
                  > MAX_IDLE_TIME.toNanos())) {
        expired.add(entries.removeLast());
      }
    }
    expired.forEach(entry -> entry.connection().close());
  }

  /** Closes all connections, and those that are added later. */
  void close() {
    synchronized (this) {
      isClosed = true;
    }
    closeExpired();
  }
}
