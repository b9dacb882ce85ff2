package io.ottla.kafka.server;

import io.ottla.kafka.wire.ClientTimes;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.security.authentication.ClientSubnet;
import io.ottla.security.authentication.PerOwnerLimiter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the connections of a server within their limits. It closes those whose clients are silent,
 * send half a request, or do not take their answer. Thread-safe. A thread of its own looks four
 * times a second while there are connections, and never waits for a client.
 */
final class ConnectionQuotas implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionQuotas.class);
  private static final Duration LOOK_EVERY = Duration.ofMillis(250);
  private static final long COMPLAIN_EVERY_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int MOST_COMPLAINTS = 1_000;

  /** The time in which a client has to show who it is. */
  private static final Duration UNKNOWN_FOR = Duration.ofSeconds(10);

  private final ConnectionLimits limits;
  private final Set<KafkaConnection> watched = ConcurrentHashMap.newKeySet();
  private final AtomicInteger open = new AtomicInteger();
  private final PerOwnerLimiter<ClientSubnet> ofAddresses = new PerOwnerLimiter<>();

  /** The times of the last warnings about each network; the oldest go first. Guarded by itself. */
  private final Map<ClientSubnet, Long> complaints =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<ClientSubnet, Long> eldest) {
          return size() > MOST_COMPLAINTS;
        }
      };

  private final IdleTracker connected = new IdleTracker();
  private final RecurringTask thread =
      new RecurringTask("kafka-clients", LOOK_EVERY, connected, this::look);

  /**
   * The limits of all connections.
   *
   * @param connections the number of connections at once
   * @param ofAddress the number of connections of one address, other than this machine's own
   * @param idle the time for which a client may send nothing
   * @param request the time in which a request has to arrive
   * @param piece the time in which a client has to take a piece of an answer
   */
  record ConnectionLimits(
      int connections, int ofAddress, Duration idle, Duration request, Duration piece) {}

  private ConnectionQuotas(ConnectionLimits limits) {
    this.limits = limits;
  }

  static ConnectionQuotas start(ConnectionLimits limits) {
    ConnectionQuotas watch = new ConnectionQuotas(limits);
    watch.thread.start(Thread.ofPlatform().daemon());
    return watch;
  }

  /** Counts a connection. Returns false if there are enough, or enough of its address. */
  boolean enter(KafkaConnection connection) {
    InetAddress address = connection.wire().client().getAddress();
    if (open.incrementAndGet() > limits.connections()) {
      open.decrementAndGet();
      complain(connection.wire().client(), "there are too many connections");
      return false;
    }
    if (!address.isLoopbackAddress()
        && !ofAddresses.tryAcquire(ClientSubnet.of(address), limits.ofAddress())) {
      open.decrementAndGet();
      complain(connection.wire().client(), "the address has too many connections");
      return false;
    }
    watched.add(connection);
    connected.markActive();
    return true;
  }

  /** Notes that a connection has ended, which {@link #enter} has counted. */
  void leave(KafkaConnection connection) {
    watched.remove(connection);
    InetAddress address = connection.wire().client().getAddress();
    if (!address.isLoopbackAddress()) {
      ofAddresses.release(ClientSubnet.of(address));
    }
    open.decrementAndGet();
  }

  /** The number of open connections. */
  int open() {
    return open.get();
  }

  /** Warns about a client whose connection is closed, once a minute for each address. */
  void complain(InetSocketAddress client, String reason) {
    long now = System.nanoTime();
    synchronized (complaints) {
      Long last = complaints.get(ClientSubnet.of(client.getAddress()));
      if (last != null && now - last < COMPLAIN_EVERY_NANOS) {
        return;
      }
      complaints.put(ClientSubnet.of(client.getAddress()), now);
    }
    LOG.warn(
        "connection of a Kafka client closed: client={} reason={}",
        client.getAddress().getHostAddress(),
        reason);
  }

  private void look() {
    if (!watched.isEmpty()) {
      connected.markActive();
    }
    for (KafkaConnection connection : watched) {
      if (isLate(connection)) {
        LOG.debug("connection closed, its client is late: {}", connection.wire().client());
        connection.close();
      } else if (!connection.caller().mayStay()) {
        LOG.info("connection closed, its caller may not stay: {}", connection.wire().client());
        connection.close();
      }
    }
  }

  private boolean isLate(KafkaConnection connection) {
    ClientTimes times = connection.times();
    return (!connection.caller().isKnown() && connection.age().compareTo(UNKNOWN_FOR) > 0)
        || connection.idle().compareTo(limits.idle()) > 0
        || times.requestArrives().compareTo(limits.request()) > 0
        || times.pieceWaits().compareTo(limits.piece()) > 0;
  }

  @Override
  public void close() {
    thread.close();
  }
}
