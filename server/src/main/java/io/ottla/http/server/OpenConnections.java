package io.ottla.http.server;

import io.ottla.http.problem.HttpErrors;
import io.ottla.http.security.AddressLimit;
import io.ottla.http.security.AddressQuotas;
import io.ottla.http.wire.connection.ClientConnection;
import io.ottla.http.wire.connection.CloseConnectionException;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.ConnectionSlots;
import io.ottla.platform.memory.EvictableClient;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the connections per client address and per owner, and the concurrent requests of HTTP/2
 * connections. Jetty limits the total number of connections. Thread-safe.
 *
 * <p>The memory budget allows for one request per connection. Each further concurrent request
 * therefore counts as a connection, against all limits.
 */
final class OpenConnections implements AutoCloseable {
  /** The connections and requests over a limit that may be waiting to receive the error. */
  private static final int MAX_REJECTIONS = 64;

  private static final Logger LOG = LoggerFactory.getLogger(OpenConnections.class);
  private static final Duration WARNING_INTERVAL = Duration.ofMinutes(1);
  private static final Duration EVICTION_INTERVAL = Duration.ofMillis(250);

  private static final ServiceError OWNER_LIMIT =
      ServiceError.of(
          ErrorCode.TOO_MANY_CONNECTIONS,
          "This owner uses its whole share of the server's connections. Close idle connections.");

  private final AddressQuotas addressQuotas;
  private final ConnectionSlots slots;
  private final Map<ClientConnection, ConnectionSlots.Slot> slotsByConnection =
      new ConcurrentHashMap<>();
  private final Semaphore rejections = new Semaphore(MAX_REJECTIONS);
  private final RecurringTask evictionTask;

  /** Confined to the eviction task. */
  private long nextWarningNanos = System.nanoTime();

  private OpenConnections(ConnectionSlots slots, AddressLimit addressLimit) {
    this.slots = slots;
    this.addressQuotas =
        new AddressQuotas(ErrorCode.TOO_MANY_CONNECTIONS, "connections", addressLimit);
    this.evictionTask =
        RecurringTask.onDemand(
            "connection-eviction", EVICTION_INTERVAL, () -> RecurringTask.repeatIf(evictExcess()));
  }

  private boolean evictExcess() {
    if (slots.isScarce() && System.nanoTime() - nextWarningNanos >= 0) {
      nextWarningNanos = System.nanoTime() + WARNING_INTERVAL.toNanos();
      LOG.warn(
          "HTTP connections are near their limit, so unused and anonymous ones may be closed; the"
              + " limit is the lowest that the memory setting, the open file limit (ulimit -n) and"
              + " limits.connections allow: open={}",
          slots.count());
    }
    return slots.evictExcess();
  }

  /** Creates an empty registry, and starts the thread that evicts connections without an owner. */
  static OpenConnections start(ConnectionSlots slots, AddressLimit addressLimit) {
    OpenConnections connections = new OpenConnections(slots, addressLimit);
    connections.evictionTask.start(Thread.ofVirtual());
    return connections;
  }

  /**
   * Counts a new connection, and marks it if it exceeds its address's limit.
   *
   * @return true if the caller must later call {@link #release}; false if it must close the
   *     connection at once
   */
  boolean tryAcquire(ClientConnection connection) {
    if (!addressQuotas.tryAcquire(connection.address())) {
      connection.markOverQuota();
      return rejections.tryAcquire();
    }
    // Jetty does not know about the further requests, which may have used up the limit.
    if (slots.isFull()
        && slots.count() > slotsByConnection.size()
        && !slots.evictOldestUnassigned()) {
      addressQuotas.release(connection.address());
      return false;
    }
    slotsByConnection.put(
        connection, slots.acquire(EvictableClient.of(connection::idleTime, connection::close)));
    evictIfScarce();
    return true;
  }

  private void evictIfScarce() {
    if (slots.isScarce()) {
      evictionTask.wakeUp();
    }
  }

  /** Stops counting a closed connection. */
  void release(ClientConnection connection) {
    ConnectionSlots.Slot slot = slotsByConnection.remove(connection);
    if (slot == null) {
      rejections.release();
    } else {
      slot.release();
      addressQuotas.release(connection.address());
    }
  }

  /**
   * What a request in flight occupies until it is closed.
   *
   * @param rejection the 429 or 503 to respond with if the request exceeds a limit
   * @param slot null if the request is rejected, or another node has forwarded it
   */
  record Permit(
      @Nullable ServiceError rejection, ConnectionSlots.@Nullable Slot slot, Runnable release)
      implements AutoCloseable {
    /**
     * Charges the request's slot to an owner. A connection stays with the owner of its latest
     * authenticated request.
     *
     * @throws ServiceException with status 429 if that owner has too many
     */
    void assignTo(Claimant owner) {
      if (slot != null && !slot.tryAssignTo(owner)) {
        throw OWNER_LIMIT.exception();
      }
    }

    @Override
    public void close() {
      release.run();
    }
  }

  /**
   * Counts a request, also a malformed one.
   *
   * @param sender identifies the owner of a further request on an HTTP/2 connection
   * @throws CloseConnectionException if it exceeds a limit, and so do too many others
   */
  Permit beginRequest(MonitoredClient client, Supplier<Claimant> sender) {
    ClientConnection connection = client.connection();
    if (connection.isOverQuota()) {
      return new Permit(addressQuotas.quotaExceeded(), null, () -> {});
    }
    if (connection.hasRequest().compareAndSet(false, true)) {
      ConnectionSlots.Slot own = slotsByConnection.get(connection);
      return new Permit(
          null,
          own,
          () -> {
            if (own != null) {
              own.onRequestEnd();
              evictIfScarce();
            }
            connection.hasRequest().set(false);
          });
    }
    return beginFurtherRequest(client, sender.get());
  }

  /** A client can open requests faster than they could be evicted, so they are limited at once. */
  private Permit beginFurtherRequest(MonitoredClient client, Claimant sender) {
    ClientConnection connection = client.connection();
    // Only the stream is evicted: behind a proxy, the connection also carries others' requests.
    ConnectionSlots.Slot slot =
        slots.tryAcquire(sender, EvictableClient.of(() -> Duration.ZERO, client::disconnect));
    if (slot == null) {
      return reject(slots.isFull() ? HttpErrors.OVERLOADED : OWNER_LIMIT);
    }
    if (!addressQuotas.tryAcquire(connection.address())) {
      slot.release();
      return reject(addressQuotas.quotaExceeded());
    }
    // Otherwise the connection would be evicted as anonymous, together with this request.
    ConnectionSlots.Slot own = slotsByConnection.get(connection);
    if (own != null
        && own.isUnassigned()
        && !sender.equals(Claimant.UNAUTHENTICATED)
        && sender.endUser().isEmpty()) {
      var _ = own.tryAssignTo(sender);
    }
    evictIfScarce();
    return new Permit(
        null,
        slot,
        () -> {
          slot.release();
          addressQuotas.release(connection.address());
        });
  }

  private Permit reject(ServiceError error) {
    if (!rejections.tryAcquire()) {
      throw new CloseConnectionException("Too many requests are being rejected.");
    }
    return new Permit(error, null, rejections::release);
  }

  @Override
  public void close() {
    evictionTask.close();
  }
}
