package io.ottla.http.server;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.security.AddressQuotas;
import io.ottla.http.wire.response.SlowClients.WatchedClient;
import io.ottla.http.wire.response.StreamBody;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * The streams of a server. There may be only so many, in all and for each address. So those who
 * read streams leave connections to others. Thread-safe.
 */
final class OpenStreams {
  private static final String TOO_MANY = "too_many_streams";

  private final int most;
  private final Semaphore free;
  private final AddressQuotas addresses;

  /** The addresses of the clients whose streams are counted. */
  private final Map<WatchedClient, SocketAddress> clients = new ConcurrentHashMap<>();

  /** The streams that are being written. */
  private final Set<StreamBody> bodies = ConcurrentHashMap.newKeySet();

  /**
   * Creates an instance without streams.
   *
   * @param most the number of streams of all addresses together
   */
  OpenStreams(int most, AddressLimit ofAddress) {
    this.most = most;
    this.free = new Semaphore(most);
    this.addresses = new AddressQuotas(TOO_MANY, "streams", ofAddress);
  }

  /**
   * Counts a stream that a client has asked for. {@link #over} has to be called at the end of the
   * client's request.
   *
   * @throws ProblemException with 429 if there are too many
   */
  void begin(WatchedClient client) throws ProblemException {
    SocketAddress address = client.connection().remotePeer().address();
    if (!addresses.enter(address)) {
      throw new ProblemException(addresses.refusal());
    }
    if (!free.tryAcquire()) {
      addresses.leave(address);
      throw new ProblemException(
          new Problem(
              429,
              TOO_MANY,
              true,
              "This server has " + most + " streams, and takes no more.",
              Map.of()));
    }
    clients.put(client, address);
  }

  /** Notes that a client's request is over, whether it had a stream or not. */
  void over(WatchedClient client) {
    SocketAddress address = clients.remove(client);
    if (address != null) {
      free.release();
      addresses.leave(address);
    }
  }

  /** Notes that a stream is about to be written. */
  void add(StreamBody body) {
    bodies.add(body);
  }

  /** Notes that a stream is written to its end. */
  void remove(StreamBody body) {
    bodies.remove(body);
  }

  /** Ends all streams. */
  void end() {
    bodies.forEach(StreamBody::end);
  }
}
