package io.ottla.replication.rpc;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs rejected peer connections at most once per minute for each address and exception type,
 * because a rejected peer reconnects many times per second. Thread-safe.
 */
final class RejectionLog {
  private static final Logger LOG = LoggerFactory.getLogger(RejectionLog.class);
  private static final long WARN_INTERVAL_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int MAX_KEYS = 1_000;

  /**
   * Time of the last warning for each key. The oldest entry is evicted first. Guarded by itself.
   */
  private final Map<RejectionKey, Long> lastWarningNanos =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<RejectionKey, Long> eldest) {
          return size() > MAX_KEYS;
        }
      };

  private record RejectionKey(InetAddress address, Class<?> failureType) {}

  /** Logs a rejection unless it is rate-limited, and returns whether it was logged. */
  boolean maybeWarn(Socket peer, IOException failure) {
    long now = System.nanoTime();
    RejectionKey key = new RejectionKey(peer.getInetAddress(), failure.getClass());
    synchronized (lastWarningNanos) {
      Long lastNanos = lastWarningNanos.get(key);
      if (lastNanos != null && now - lastNanos < WARN_INTERVAL_NANOS) {
        return false;
      }
      lastWarningNanos.remove(key);
      lastWarningNanos.put(key, now);
    }
    LOG.warn("peer connection rejected: from={} reason={}", key.address(), failure.toString());
    return true;
  }
}
