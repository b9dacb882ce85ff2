package io.ottla.http.server;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.security.AddressQuotas;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.response.StreamBody;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * Tracks a server's open streams and limits them, in total and per address, so that streams cannot
 * use up all connections. Thread-safe.
 */
final class OpenStreams {
  private static final String ERROR_CODE = "too_many_streams";

  private final int maxStreams;
  private final Semaphore permits;
  private final AddressQuotas addressQuotas;

  /** The address of each client that holds a permit. */
  private final Map<MonitoredClient, SocketAddress> clients = new ConcurrentHashMap<>();

  /** The streams that are being written. */
  private final Set<StreamBody> bodies = ConcurrentHashMap.newKeySet();

  /**
   * Creates an empty registry.
   *
   * @param maxStreams the limit across all addresses
   */
  OpenStreams(int maxStreams, AddressLimit addressLimit) {
    this.maxStreams = maxStreams;
    this.permits = new Semaphore(maxStreams);
    this.addressQuotas = new AddressQuotas(ERROR_CODE, "streams", addressLimit);
  }

  /**
   * Acquires a stream permit for a client. {@link #release} must be called when the request
   * completes.
   *
   * @throws ProblemException with status 429 if a limit has been reached
   */
  void acquire(MonitoredClient client) throws ProblemException {
    SocketAddress address = client.connection().address();
    if (!addressQuotas.tryAcquire(address)) {
      throw new ProblemException(addressQuotas.quotaExceeded());
    }
    if (!permits.tryAcquire()) {
      addressQuotas.release(address);
      throw new ProblemException(
          new Problem(
              429,
              ERROR_CODE,
              true,
              "The server has reached its limit of " + maxStreams + " concurrent streams.",
              Map.of()));
    }
    clients.put(client, address);
  }

  /** Releases the client's permit, if it holds one. */
  void release(MonitoredClient client) {
    SocketAddress address = clients.remove(client);
    if (address != null) {
      permits.release();
      addressQuotas.release(address);
    }
  }

  /** Registers a stream before it is written, so that {@link #endAll} can stop it. */
  void add(StreamBody body) {
    bodies.add(body);
  }

  /** Unregisters a finished stream. */
  void remove(StreamBody body) {
    bodies.remove(body);
  }

  /** Ends all streams. */
  void endAll() {
    bodies.forEach(StreamBody::end);
  }
}
