package io.ottla.kafka.server;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.ottla.kafka.wire.ConnectionTimers;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.memory.ConnectionSlots;
import io.ottla.security.authentication.ClientSubnet;
import io.ottla.security.authentication.PerOwnerLimiter;
import io.ottla.service.monitoring.KafkaRequestMetrics;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enforces connection limits and timeouts. Closes connections whose clients are idle, stall in the
 * middle of a request, stop reading responses, or lack valid credentials.
 *
 * <p>Thread-safe. While connections exist, a dedicated thread checks them four times per second. It
 * never blocks on a client.
 */
final class ConnectionQuotas implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionQuotas.class);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);
  private static final long WARNING_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int MAX_WARNED_SUBNETS = 1_000;

  /** The unauthenticated connections above which a subnet's further ones do not wait for a slot. */
  private static final int MAX_UNAUTHENTICATED_TO_WAIT = 8;

  /** Time allowed for a new connection to authenticate. */
  private static final Duration AUTHENTICATION_TIMEOUT = Duration.ofSeconds(10);

  private final ConnectionLimits limits;
  private final KafkaRequestMetrics metrics;
  private final Set<KafkaConnection> connections = ConcurrentHashMap.newKeySet();
  private final ConnectionSlots slots;
  private final PerOwnerLimiter<ClientSubnet> countsBySubnet = new PerOwnerLimiter<>();

  /**
   * The subnets that exceeded {@link #MAX_UNAUTHENTICATED_TO_WAIT} at the last check. Waiting for a
   * slot blocks the acceptor, so their connections would keep all others in the backlog. Loopback
   * is exempt, because its clients cannot be told apart.
   */
  private volatile Set<ClientSubnet> floodingSubnets = Set.of();

  /** Time of the last warning per subnet, evicted in insertion order. Guarded by itself. */
  private final Map<ClientSubnet, Long> lastWarningNanos =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<ClientSubnet, Long> eldest) {
          return size() > MAX_WARNED_SUBNETS;
        }
      };

  private final RecurringTask checkTask =
      RecurringTask.onDemand("kafka-clients", CHECK_INTERVAL, this::checkConnections);

  /**
   * Connection limits and timeouts.
   *
   * @param maxConnections maximum number of concurrent connections
   * @param maxPerAddress maximum number of connections per client address; loopback is exempt
   * @param idleTimeout maximum time without a request
   * @param readTimeout maximum time to receive a request
   * @param writeTimeout maximum time to write one chunk of a response
   */
  record ConnectionLimits(
      int maxConnections,
      int maxPerAddress,
      Duration idleTimeout,
      Duration readTimeout,
      Duration writeTimeout) {}

  private ConnectionQuotas(ConnectionLimits limits, KafkaRequestMetrics metrics) {
    this.limits = limits;
    this.metrics = metrics;
    this.slots = new ConnectionSlots(limits.maxConnections(), System::nanoTime);
  }

  static ConnectionQuotas start(ConnectionLimits limits, KafkaRequestMetrics metrics) {
    ConnectionQuotas quotas = new ConnectionQuotas(limits, metrics);
    quotas.checkTask.start(Thread.ofPlatform().daemon());
    return quotas;
  }

  ConnectionSlots slots() {
    return slots;
  }

  /**
   * Registers a connection, and may block as {@link ConnectionResources#tryOpen} does. Returns
   * false if the total or per-address limit has been reached.
   */
  boolean tryRegister(KafkaConnection connection) {
    InetAddress address = connection.transport().remoteAddress().getAddress();

    if (!address.isLoopbackAddress()
        && !countsBySubnet.tryAcquire(ClientSubnet.of(address), limits.maxPerAddress())) {
      warnClosed(connection.transport().remoteAddress(), "too many connections from this address");
      return false;
    }
    if (!connection.tryOpen(!floodingSubnets.contains(ClientSubnet.of(address)))) {
      releaseAddress(address);
      warnClosed(connection.transport().remoteAddress(), "too many connections");
      return false;
    }
    connections.add(connection);
    metrics.addConnections(1);
    checkTask.wakeUp();
    return true;
  }

  /** Unregisters a connection for which {@link #tryRegister} succeeded. */
  void unregister(KafkaConnection connection) {
    connections.remove(connection);
    releaseAddress(connection.transport().remoteAddress().getAddress());
    metrics.addConnections(-1);
  }

  private void releaseAddress(InetAddress address) {
    if (!address.isLoopbackAddress()) {
      countsBySubnet.release(ClientSubnet.of(address));
    }
  }

  /** Logs why a connection is being closed, at most once per minute for each client subnet. */
  void warnClosed(InetSocketAddress client, String reason) {
    long now = System.nanoTime();
    synchronized (lastWarningNanos) {
      Long last = lastWarningNanos.get(ClientSubnet.of(client.getAddress()));
      if (last != null && now - last < WARNING_INTERVAL_NANOS) {
        return;
      }
      lastWarningNanos.put(ClientSubnet.of(client.getAddress()), now);
    }
    LOG.warn(
        "closed Kafka connection: client={} reason={}",
        client.getAddress().getHostAddress(),
        reason);
  }

  /** Closes the connections that have timed out. Returns the delay until the next check. */
  Duration checkConnections() {
    floodingSubnets = findFloodingSubnets();
    for (KafkaConnection connection : connections) {
      if (hasTimedOut(connection)) {
        LOG.debug(
            "closed connection after timeout: client={}", connection.transport().remoteAddress());
        connection.close();
      } else if (!connection.authenticator().isStillValid()) {
        LOG.info(
            "closed connection, credentials are no longer valid or cannot be verified: client={}",
            connection.transport().remoteAddress());
        connection.close();
      }
    }
    return RecurringTask.repeatIf(!connections.isEmpty());
  }

  private Set<ClientSubnet> findFloodingSubnets() {
    Map<ClientSubnet, Long> counts =
        connections.stream()
            .filter(KafkaConnection::isUnauthenticated)
            .map(connection -> connection.transport().remoteAddress().getAddress())
            .filter(address -> !address.isLoopbackAddress())
            .collect(groupingBy(ClientSubnet::of, HashMap::new, counting()));
    counts.values().removeIf(count -> count <= MAX_UNAUTHENTICATED_TO_WAIT);
    return Set.copyOf(counts.keySet());
  }

  private boolean hasTimedOut(KafkaConnection connection) {
    ConnectionTimers timers = connection.timers();
    return (!connection.authenticator().isAuthenticated()
            && connection.age().compareTo(AUTHENTICATION_TIMEOUT) > 0)
        || connection.idleTime().compareTo(limits.idleTimeout()) > 0
        || timers.requestReadTime().compareTo(limits.readTimeout()) > 0
        || timers.chunkWriteTime().compareTo(limits.writeTimeout()) > 0;
  }

  @Override
  public void close() {
    checkTask.close();
  }
}
