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
 * Warns of refused peers, once a minute for each address and kind of failure. A refused peer comes
 * back many times a second. Thread-safe.
 */
final class RefusalLog {
  private static final Logger LOG = LoggerFactory.getLogger(RefusalLog.class);
  private static final long WARN_EVERY_NANOS = Duration.ofMinutes(1).toNanos();
  private static final int MOST_KINDS = 1_000;

  /** The times of the last warnings; the oldest go first. Guarded by itself. */
  private final Map<RefusalKind, Long> warned =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1;

        @Override
        protected boolean removeEldestEntry(Map.Entry<RefusalKind, Long> eldest) {
          return size() > MOST_KINDS;
        }
      };

  private record RefusalKind(InetAddress from, Class<?> failure) {}

  /** Notes a refusal. Returns whether it was worth a warning. */
  boolean add(Socket peer, IOException failure) {
    long now = System.nanoTime();
    RefusalKind kind = new RefusalKind(peer.getInetAddress(), failure.getClass());
    synchronized (warned) {
      Long last = warned.get(kind);
      if (last != null && now - last < WARN_EVERY_NANOS) {
        return false;
      }
      warned.remove(kind);
      warned.put(kind, now);
    }
    LOG.warn("peer refused: from={} reason={}", kind.from(), failure.toString());
    return true;
  }
}
