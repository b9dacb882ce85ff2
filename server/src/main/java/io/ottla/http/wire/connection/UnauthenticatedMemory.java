package io.ottla.http.wire.connection;

import io.ottla.platform.memory.MemoryPool;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The memory for what anyone can send: large headers before their request is authenticated, and the
 * bodies of anonymous routes. Thread-safe.
 *
 * <p>Invariants: these occupy at most a quarter of the request pool. A slow client cannot keep that
 * memory from others: while a request lacks memory, the clients for which the server has waited
 * longest are disconnected.
 */
public final class UnauthenticatedMemory {
  /** How long a request waits for slower clients to be disconnected. */
  public static final Duration TIMEOUT = Duration.ofSeconds(2);

  private static final int MEMORY_PERCENT = 25;
  private static final long GRACE_PERIOD_NANOS = Duration.ofMillis(250).toNanos();

  private final MemoryPool share;

  /** The holders whose progress depends on their client, and since when. */
  private final Map<Holder, Long> transfers = new ConcurrentHashMap<>();

  public UnauthenticatedMemory(MemoryPool requestPool) {
    this.share = requestPool.share(MEMORY_PERCENT, () -> {});
  }

  /**
   * Returns a holder without memory.
   *
   * @param disconnect makes the client's request end and release its memory; must not block
   */
  public Holder newHolder(Runnable disconnect) {
    return new Holder(disconnect);
  }

  /** One client's part of the memory. Thread-safe. */
  public final class Holder {
    private final MemoryPool pool = share.share(100, this::disconnectOldest);
    private final Runnable disconnect;

    private Holder(Runnable disconnect) {
      this.disconnect = disconnect;
    }

    /** Returns the pool to reserve from. During a transfer, waiting for it disconnects others. */
    public MemoryPool pool() {
      return pool;
    }

    /** Allows the client to be disconnected until {@link #endTransfer}. Idempotent. */
    public void beginTransfer() {
      transfers.putIfAbsent(this, System.nanoTime());
    }

    /** Ends the transfer, if there is one. */
    public void endTransfer() {
      transfers.remove(this);
    }

    /** Considers only transfers that began before this one, so the newest is never displaced. */
    private void disconnectOldest() {
      Long ownStartNanos = transfers.get(this);
      if (ownStartNanos == null) {
        return; // this client has been disconnected itself
      }
      long nowNanos = System.nanoTime();
      long minAgeNanos = Math.max(GRACE_PERIOD_NANOS, nowNanos - ownStartNanos);
      transfers.entrySet().stream()
          .filter(entry -> nowNanos - entry.getValue() > minAgeNanos)
          .filter(entry -> entry.getKey().pool.reservedBytes() > 0)
          .min(Comparator.comparingLong(entry -> entry.getValue() - nowNanos))
          .filter(oldest -> transfers.remove(oldest.getKey(), oldest.getValue()))
          .ifPresent(oldest -> oldest.getKey().disconnect.run());
    }
  }
}
