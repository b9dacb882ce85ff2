package io.ottla.http.server;

import io.ottla.http.problem.ProblemException;
import io.ottla.http.wire.body.BodyReader;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.response.SlowClientMonitor.MonitoredClient;
import io.ottla.platform.memory.MemoryPool;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Limits the memory for the bodies of anonymous routes, which anyone can send. Thread-safe.
 *
 * <p>Invariants: these bodies occupy at most a quarter of the request pool. A slow client cannot
 * keep that memory from others: while a request lacks memory, the clients for which the server has
 * waited longest are disconnected.
 */
final class AnonymousBodies {
  private static final int MEMORY_PERCENT = 25;
  private static final Duration MEMORY_TIMEOUT = Duration.ofSeconds(2);
  private static final long GRACE_PERIOD_NANOS = Duration.ofMillis(250).toNanos();

  private final MemoryPool pool;

  /** The requests whose progress depends on their client, by the request's thread. */
  private final Map<Thread, Transfer> transfers = new ConcurrentHashMap<>();

  private record Transfer(MonitoredClient client, BodyReader reader, long startNanos) {}

  AnonymousBodies(MemoryPool requestPool) {
    this.pool = requestPool.share(MEMORY_PERCENT, this::disconnectOldest);
  }

  /** Like {@link BodyReader#read}, but the client may be disconnected in favor of another. */
  void read(MonitoredClient client, BodyReader reader, StreamingRequestBody body, int maxBytes)
      throws ProblemException {
    reader.setPool(pool, MEMORY_TIMEOUT);
    beginTransfer(client, reader);
    try {
      reader.read(body, maxBytes);
    } finally {
      endTransfer();
    }
  }

  /** Allows the client to be disconnected until this thread calls {@link #endTransfer}. */
  void beginTransfer(MonitoredClient client, BodyReader reader) {
    transfers.put(Thread.currentThread(), new Transfer(client, reader, System.nanoTime()));
  }

  /** Ends this thread's transfer, if it has one. */
  void endTransfer() {
    transfers.remove(Thread.currentThread());
  }

  /** Considers only transfers that began before the caller's, so the newest is never displaced. */
  private void disconnectOldest() {
    Transfer own = transfers.get(Thread.currentThread());
    if (own == null) {
      return; // the caller has been disconnected itself
    }
    long nowNanos = System.nanoTime();
    long minAgeNanos = Math.max(GRACE_PERIOD_NANOS, nowNanos - own.startNanos());
    transfers.entrySet().stream()
        .filter(entry -> nowNanos - entry.getValue().startNanos() > minAgeNanos)
        .filter(entry -> entry.getValue().reader().holdsMemory())
        .min(Comparator.comparingLong(entry -> entry.getValue().startNanos() - nowNanos))
        .ifPresent(
            oldest -> {
              if (transfers.remove(oldest.getKey(), oldest.getValue())) {
                // Closing a TLS socket can block.
                Thread.startVirtualThread(oldest.getValue().client()::disconnect);
              }
            });
  }
}
