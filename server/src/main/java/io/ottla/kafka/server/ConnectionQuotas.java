package io.ottla.kafka.server;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.ottla.kafka.wire.ConnectionTimers;
import io.ottla.platform.concurrent.LogThrottle;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.memory.ConnectionSlots;
import io.ottla.security.authentication.ClientSubnet;
import io.ottla.security.authentication.PerOwnerLimiter;
import io.ottla.service.monitoring.KafkaRequestMetrics;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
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

  /**
   * The errors that clients get at limits which Kafka does not have, or sets higher. Some clients
   * retry them without a report, so the server logs them. They can have other causes too.
   */
  private static final Set<Errors> LIMIT_ERRORS =
      Set.of(
          Errors.GROUP_MAX_SIZE_REACHED,
          Errors.INCONSISTENT_GROUP_PROTOCOL,
          Errors.INVALID_GROUP_ID,
          Errors.INVALID_PARTITIONS,
          Errors.INVALID_REGULAR_EXPRESSION,
          Errors.INVALID_REQUEST,
          Errors.MESSAGE_TOO_LARGE,
          Errors.SASL_AUTHENTICATION_FAILED,
          Errors.SHARE_SESSION_LIMIT_REACHED);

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

  private final LogThrottle closeWarnings = new LogThrottle(1);
  private final LogThrottle requestWarnings = new LogThrottle(1);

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
    if (closeWarnings.tryAcquire(ClientSubnet.of(client.getAddress()))) {
      LOG.warn(
          "closed Kafka connection: client={} reason={}",
          client.getAddress().getHostAddress(),
          reason);
    }
  }

  /** Logs the error of a response if a limit may have caused it. */
  void warnIfLimited(InetSocketAddress client, ApiKeys api, Errors error) {
    if (LIMIT_ERRORS.contains(error) && isWarningDue(client, error.name())) {
      LOG.warn(
          "rejected Kafka request: client={} api={} error={}",
          client.getAddress().getHostAddress(),
          api.name,
          error.name());
    }
  }

  /** Logs that the client must retry some batches of a large Produce request. */
  void warnLateBatches(InetSocketAddress client, int count) {
    if (isWarningDue(client, "late")) {
      LOG.warn(
          "skipped batches of a Produce request after half of its timeout: client={} batches={}",
          client.getAddress().getHostAddress(),
          count);
    }
  }

  private boolean isWarningDue(InetSocketAddress client, String kind) {
    return requestWarnings.tryAcquire(List.of(ClientSubnet.of(client.getAddress()), kind));
  }

  /** Closes the connections that have timed out. Returns the delay until the next check. */
  Duration checkConnections() {
    floodingSubnets = findFloodingSubnets();
    for (KafkaConnection connection : connections) {
      Optional<String> timeout = findTimeout(connection);
      if (timeout.isPresent()) {
        warnClosed(connection.transport().remoteAddress(), timeout.get());
        connection.close();
      } else if (connection.idleTime().compareTo(limits.idleTimeout()) > 0) {
        LOG.debug("closed idle connection: client={}", connection.transport().remoteAddress());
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

  /** Returns what the client has failed to do in time. */
  private Optional<String> findTimeout(KafkaConnection connection) {
    ConnectionTimers timers = connection.timers();
    Duration unauthenticatedTime =
        connection.authenticator().isAuthenticated() ? Duration.ZERO : connection.age();
    return ifExceeded(unauthenticatedTime, AUTHENTICATION_TIMEOUT, "authenticate")
        .or(() -> ifExceeded(timers.requestReadTime(), limits.readTimeout(), "send a request"))
        .or(() -> ifExceeded(timers.chunkWriteTime(), limits.writeTimeout(), "read a response"));
  }

  private static Optional<String> ifExceeded(Duration time, Duration limit, String action) {
    return time.compareTo(limit) > 0
        ? Optional.of("it took more than %d s to %s".formatted(limit.toSeconds(), action))
        : Optional.empty();
  }

  @Override
  public void close() {
    checkTask.close();
  }
}
