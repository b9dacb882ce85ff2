package io.ottla.http.server;

import io.ottla.http.security.AddressLimit;
import io.ottla.http.security.AddressQuotas;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.response.StreamBody;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.FairShare;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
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
    this.addressQuotas = new AddressQuotas(ErrorCode.TOO_MANY_STREAMS, "streams", addressLimit);
  }

  /**
   * Acquires a stream permit for a client. {@link #release} must be called when the request
   * completes.
   *
   * @throws ServiceException with status 429 if a limit has been reached
   */
  void acquire(MonitoredClient client, Claimant owner) {
    SocketAddress address = client.connection().address();
    if (!addressQuotas.tryAcquire(address)) {
      throw addressQuotas.quotaExceeded().exception();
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

  private ServiceException limitReached(String prefix) {
    String detail = prefix + maxStreams + " concurrent streams.";
    return new ServiceException(ErrorCode.TOO_MANY_STREAMS, detail);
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
