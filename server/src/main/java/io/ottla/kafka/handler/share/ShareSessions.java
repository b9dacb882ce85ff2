package io.ottla.kafka.handler.share;

import java.time.Duration;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.locks.LockSupport;

/** The share sessions of a server. Thread-safe. */
public final class ShareSessions {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

  /** The open sessions, by lease. */
  final ConcurrentMap<Long, ShareSession> open = new ConcurrentHashMap<>();

  /** Ends the wait of each fetch that may acquire records. Guarded by this, as is the flag. */
  private final IdentityHashMap<CompletableFuture<Boolean>, Boolean> fetches =
      new IdentityHashMap<>();

  private boolean isDraining;

  /** Returns whether a fetch may acquire records. It must call {@link #endFetch} afterwards. */
  synchronized boolean beginFetch(CompletableFuture<Boolean> waitEnded) {
    return !isDraining && fetches.put(waitEnded, true) == null;
  }

  synchronized void endFetch(CompletableFuture<Boolean> waitEnded) {
    fetches.remove(waitEnded);
  }

  /**
   * Stops acquiring records for good, and blocks until the acquired ones are acknowledged or the
   * timeout expires. Must precede the transfer of leadership, because the Java client drops its
   * acknowledgements once it knows of a new leader.
   */
  public void drain(Duration timeout) {
    long startNanos = System.nanoTime();
    stopAcquiring().forEach(waitEnded -> waitEnded.complete(true));
    while ((hasFetches() || open.values().stream().anyMatch(ShareSession::hasRecords))
        && System.nanoTime() - startNanos < timeout.toNanos()) {
      LockSupport.parkNanos(POLL_INTERVAL.toNanos());
    }
  }

  private synchronized List<CompletableFuture<Boolean>> stopAcquiring() {
    isDraining = true;
    return List.copyOf(fetches.keySet());
  }

  private synchronized boolean hasFetches() {
    return !fetches.isEmpty();
  }
}
