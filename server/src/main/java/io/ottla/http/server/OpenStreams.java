package io.ottla.http.server;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.security.AddressQuotas;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.FairShare;
import io.ottla.platform.memory.MemoryPool;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * Tracks a server's open streams and limits them, in total, per owner and per address, so that
 * streams cannot use up all connections. Thread-safe.
 */
final class OpenStreams {
  private static final String ERROR_CODE = "too_many_streams";

  /** The smallest limit of which every owner's percentage is at least one stream. */
  private static final int MIN_DIVISIBLE = 4;

  private final int maxStreams;
  private final Semaphore permits;
  private final AddressQuotas addressQuotas;

  /** Counts the streams of each owner, as one byte each. */
  private final MemoryPool owned;

  /** The share of each client that holds a permit. */
  private final Map<MonitoredClient, FairShare> clients = new ConcurrentHashMap<>();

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
    this.owned = new MemoryPool(Math.max(MIN_DIVISIBLE, maxStreams));
    this.addressQuotas = new AddressQuotas(ERROR_CODE, "streams", addressLimit);
  }

  /**
   * Acquires a stream permit for a client. {@link #release} must be called when the request
   * completes.
   *
   * @throws ProblemException with status 429 if a limit has been reached
   */
  void acquire(MonitoredClient client, Claimant owner) throws ProblemException {
    SocketAddress address = client.connection().address();
    if (!addressQuotas.tryAcquire(address)) {
      throw new ProblemException(addressQuotas.quotaExceeded());
    }
    if (!permits.tryAcquire()) {
      addressQuotas.release(address);
      throw limitReached("The server has reached its limit of ");
    }
    FairShare share = owned.shareOf(owner);
    if (!share.tryReserve(1)) {
      permits.release();
      addressQuotas.release(address);
      throw limitReached("This owner uses its whole share of the server's ");
    }
    clients.put(client, share);
  }

  private ProblemException limitReached(String prefix) {
    String detail = prefix + maxStreams + " concurrent streams.";
    return new ProblemException(new Problem(429, ERROR_CODE, true, detail, Map.of()));
  }

  /** Releases the client's permit, if it holds one. */
  void release(MonitoredClient client) {
    FairShare share = clients.remove(client);
    if (share != null) {
      share.release(1);
      permits.release();
      addressQuotas.release(client.connection().address());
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
