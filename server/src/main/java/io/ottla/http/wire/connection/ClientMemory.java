package io.ottla.http.wire.connection;

import io.ottla.platform.memory.Claimant;
import io.ottla.platform.memory.EvictableClient;
import io.ottla.platform.memory.FairShare;
import io.ottla.platform.memory.MemoryPool;
import io.ottla.platform.memory.MemoryReservation;
import java.time.Duration;

/**
 * One request's shares of the request pool and of the response pool. They belong to the
 * unauthenticated clients until {@link #assignTo} is called. Thread-safe.
 *
 * <p>While others wait for memory, the request is aborted if its client has stalled. An
 * unauthenticated client counts as stalled since its request began, whenever the server waits for
 * it. An authenticated one may pause its body for as long as it holds little, as an upload does.
 */
public final class ClientMemory implements AutoCloseable {
  /** A response of this size counts as part of its connection. */
  private static final int UNRESERVED_RESPONSE_BYTES = 8 * 1024;

  /** More than the buffers of an idle upload. */
  private static final int MAX_PAUSED_BYTES = 256 * 1024;

  /** Covers the grace period of a client that has only just stalled. */
  private static final Duration UNAUTHENTICATED_TIMEOUT = Duration.ofSeconds(3);

  /** How long an evicted request may need to release its memory. */
  private static final Duration EVICTION_TIMEOUT = Duration.ofSeconds(1);

  private final MonitoredClient client;
  private final long startNanos;
  private final FairShare requestShare;
  private final FairShare responseShare;
  private final MemoryReservation request;
  private final MemoryReservation response;

  /** Creates shares that hold no memory. */
  public ClientMemory(MonitoredClient client, MemoryPool requestPool, MemoryPool responsePool) {
    this.client = client;
    this.startNanos = client.startNanos();
    EvictableClient evictable = EvictableClient.of(this::stalledTime, client::disconnect);
    this.requestShare = requestPool.shareOf(Claimant.UNAUTHENTICATED, evictable);
    this.responseShare = responsePool.shareOf(Claimant.UNAUTHENTICATED, evictable);
    this.request = new MemoryReservation(requestShare);
    this.response = new MemoryReservation(responseShare);
  }

  private Duration stalledTime() {
    Duration receiving = client.receiveTimer().stalledTime();
    Duration sending = client.sendTimer().stalledTime();
    if (receiving.isZero() && sending.isZero()) {
      return Duration.ZERO;
    }
    if (!isAuthenticated()) {
      return Duration.ofNanos(System.nanoTime() - startNanos);
    }
    boolean mayPause = requestShare.reservedBytes() <= MAX_PAUSED_BYTES;
    return mayPause || sending.compareTo(receiving) > 0 ? sending : receiving;
  }

  private boolean isAuthenticated() {
    return !claimant().equals(Claimant.UNAUTHENTICATED);
  }

  /** Returns the owner that is charged. */
  public Claimant claimant() {
    return requestShare.claimant();
  }

  /** Charges the request to an owner. Returns false if that owner lacks the memory. */
  public boolean assignTo(Claimant owner) {
    return requestShare.tryAssignTo(owner) && responseShare.tryAssignTo(owner);
  }

  /** Returns the pool for the body and its decoder, which release their own memory. */
  public MemoryPool requestPool() {
    return requestShare;
  }

  /** Returns the reservation for the head and for the objects that are parsed from the body. */
  public MemoryReservation request() {
    return request;
  }

  /** Returns the reservation for the response. */
  public MemoryReservation response() {
    return response;
  }

  /**
   * Reserves from {@link #requestPool} for a body that is growing. An owner's body waits only for
   * evicted clients, because many large bodies would otherwise wait for each other.
   *
   * @return false if there is not enough memory
   */
  public boolean reserveBody(long bytes) {
    return isAuthenticated()
        ? requestShare.tryReserve(bytes)
            || (requestShare.evictFor(bytes) && requestShare.reserve(bytes, EVICTION_TIMEOUT))
        : requestShare.reserve(bytes, UNAUTHENTICATED_TIMEOUT);
  }

  /**
   * Makes the reservations cover a finished response. That of the request counts too, because the
   * handler no longer needs its objects. Since the response is already in the heap, this waits only
   * for evicted clients, which hold at least as much.
   *
   * @return false if the response must be discarded
   */
  public boolean coverResponse(long bytes) {
    if (bytes <= UNRESERVED_RESPONSE_BYTES) {
      return true;
    }
    long missingBytes = bytes - response.reservedBytes() - request.reservedBytes();
    return missingBytes <= 0
        || response.tryReserve(missingBytes)
        || (responseShare.evictFor(missingBytes)
            && response.reserve(missingBytes, EVICTION_TIMEOUT));
  }

  @Override
  public void close() {
    request.close();
    response.close();
  }
}
