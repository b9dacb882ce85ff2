package io.ottla.platform.time;

import io.ottla.platform.codec.BinaryCodec;
import io.ottla.platform.codec.RecordCodecs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the guarded clocks that several nodes have for one cluster together, so that all measure
 * the same ages. Each node reports its times, and a clock that is behind a report catches up. A
 * report is older than its receipt, so the exchange never advances the fastest clock. Thread-safe.
 */
public final class GuardedClockExchange {
  /** A report has the guarded time in milliseconds, by cluster id. */
  private static final BinaryCodec<Map<UUID, Long>> REPORT =
      RecordCodecs.mapOf(UUID.class, Long.class);

  private final Map<UUID, GuardedClock> clocksByCluster = new ConcurrentHashMap<>();
  private final Map<String, Report> reportsByPeer = new ConcurrentHashMap<>();

  private record Report(Map<UUID, Long> timesMsByCluster, long receivedNanos) {
    long extrapolatedMs(UUID cluster) {
      long elapsedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - receivedNanos);
      return timesMsByCluster.getOrDefault(cluster, 0L) + elapsedMs;
    }
  }

  /** Includes the local clock of a cluster in the exchange. */
  public void add(UUID cluster, GuardedClock clock) {
    clocksByCluster.put(cluster, clock);
  }

  public void remove(UUID cluster, GuardedClock clock) {
    clocksByCluster.remove(cluster, clock);
  }

  /** Returns the latest guarded time that any peer has for a cluster, or empty if none has one. */
  public OptionalLong peerMs(UUID cluster) {
    return reportsByPeer.values().stream()
        .filter(report -> report.timesMsByCluster().containsKey(cluster))
        .mapToLong(report -> report.extrapolatedMs(cluster))
        .max();
  }

  /** Returns the report of this node. */
  public ByteBuffer report() {
    Map<UUID, Long> timesMs = new HashMap<>();
    clocksByCluster.forEach((id, clock) -> timesMs.put(id, clock.millis()));
    return ByteBuffer.wrap(REPORT.encode(timesMs));
  }

  /**
   * Applies the report of a peer.
   *
   * @throws IOException if it is malformed
   */
  public void onReport(String peer, ByteBuffer report) throws IOException {
    Map<UUID, Long> timesMs = REPORT.decode(report);
    reportsByPeer.put(peer, new Report(timesMs, System.nanoTime()));
    clocksByCluster.values().forEach(GuardedClock::addDeferredDowntime);
    clocksByCluster.forEach(
        (id, clock) -> clock.catchUpTo(timesMs.getOrDefault(id, Long.MIN_VALUE)));
  }

  /** Forgets the last report of a peer. */
  public void forget(String peer) {
    reportsByPeer.remove(peer);
  }
}
