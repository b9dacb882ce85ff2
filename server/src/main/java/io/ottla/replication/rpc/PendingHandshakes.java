package io.ottla.replication.rpc;

import io.ottla.security.authentication.ClientSubnet;
import java.net.Socket;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Limits the connections to the peer port that have not finished their handshake and hello, which
 * anyone can open. Thread-safe; the monitor guards both maps, and is not held while a socket is
 * closed.
 *
 * <p>At the limit, a new connection evicts the oldest one of the address that has the most. An
 * address is a stranger's unless it has an established connection, and strangers are evicted first.
 * A peer's connection has {@link #GRACE_PERIOD}, so that many at once do not evict each other.
 */
final class PendingHandshakes {
  static final Duration GRACE_PERIOD = Duration.ofSeconds(1);

  private final int limit;
  private final LongSupplier nanoTime;

  /** Oldest first. */
  private final Map<Socket, Handshake> pending = new LinkedHashMap<>();

  private final Map<ClientSubnet, Address> addresses = new HashMap<>();

  private record Handshake(Address address, long startNanos) {}

  /** The connections of one address. It exists while it has any. */
  private static final class Address {
    int pendingCount;
    int establishedCount;

    boolean isStranger() {
      return establishedCount == 0;
    }
  }

  /** Creates an empty registry for at most {@code limit} handshakes, which must be at least 1. */
  PendingHandshakes(int limit, LongSupplier nanoTime) {
    this.limit = limit;
    this.nanoTime = nanoTime;
  }

  /**
   * Registers a new connection, and closes another one if the limit requires it. After a success,
   * {@link #onClose} must be called.
   *
   * @return false if the caller must try again, because all candidates are within the grace period
   */
  boolean tryBegin(Socket socket) {
    Socket victim = null;
    synchronized (this) {
      if (pending.size() >= limit) {
        // Of equal elements, max returns the first.
        Map.Entry<Socket, Handshake> oldest =
            pending.entrySet().stream()
                .max(
                    Comparator.comparing(
                        entry -> entry.getValue().address(),
                        Comparator.comparing(Address::isStranger)
                            .thenComparingInt(address -> address.pendingCount)))
                .orElseThrow();
        Handshake handshake = oldest.getValue();
        if (!handshake.address().isStranger()
            && nanoTime.getAsLong() - handshake.startNanos() < GRACE_PERIOD.toNanos()) {
          return false;
        }
        victim = oldest.getKey();
        onClose(victim, /* wasEstablished= */ false);
      }
      Address address = addresses.computeIfAbsent(subnetOf(socket), _ -> new Address());
      address.pendingCount++;
      pending.put(socket, new Handshake(address, nanoTime.getAsLong()));
    }
    if (victim != null) {
      Sockets.closeQuietly(victim);
    }
    return true;
  }

  /** Marks a connection as established. Returns false if it has been evicted. */
  synchronized boolean tryFinish(Socket socket) {
    Handshake handshake = pending.remove(socket);
    if (handshake == null) {
      return false;
    }
    handshake.address().pendingCount--;
    handshake.address().establishedCount++;
    return true;
  }

  /**
   * Forgets a connection.
   *
   * @param wasEstablished whether {@link #tryFinish} has succeeded for it
   */
  synchronized void onClose(Socket socket, boolean wasEstablished) {
    int wasPending = pending.remove(socket) == null ? 0 : 1;
    addresses.computeIfPresent(
        subnetOf(socket),
        (_, address) -> {
          address.pendingCount -= wasPending;
          address.establishedCount -= wasEstablished ? 1 : 0;
          return address.pendingCount + address.establishedCount == 0 ? null : address;
        });
  }

  private static ClientSubnet subnetOf(Socket socket) {
    return ClientSubnet.of(socket.getInetAddress());
  }
}
