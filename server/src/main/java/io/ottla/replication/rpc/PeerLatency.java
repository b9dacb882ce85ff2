package io.ottla.replication.rpc;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Estimates a peer's sustained response latency over the last twenty seconds. Only responses are
 * sampled: a node that does not respond may be down, which must not extend timeouts. Thread-safe;
 * consecutive fast responses take no lock.
 *
 * <p>Slow responses affect the estimate only as a streak in which each request was sent after the
 * previous response. This distinguishes a slow node, which is late repeatedly, from a paused
 * process, which is late once regardless of how many requests were waiting.
 */
public final class PeerLatency {
  private static final long SLOW_THRESHOLD_NANOS = TimeUnit.MILLISECONDS.toNanos(30);
  private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(20);

  private final int streakLength;

  /**
   * The latest slow responses since the last fast one, oldest first. Replaced under the monitor.
   */
  private volatile List<Sample> streak = List.of();

  /**
   * The minimum latency of each complete streak, timestamped at the end of the streak. Replaced
   * under the monitor.
   */
  private volatile List<Sample> streakMinimums = List.of();

  private record Sample(long latencyNanos, long receivedNanos) {
    boolean isInWindow(long nowNanos) {
      return nowNanos - receivedNanos < WINDOW_NANOS;
    }
  }

  /**
   * Creates an estimator with no samples.
   *
   * @param streakLength the number of consecutive slow responses required to raise the estimate; at
   *     least 1
   */
  public PeerLatency(int streakLength) {
    this.streakLength = streakLength;
  }

  /**
   * Records a response, given the start and end of its call on the {@link System#nanoTime} scale.
   */
  public void recordResponse(long startNanos, long nowNanos) {
    if (nowNanos - startNanos >= SLOW_THRESHOLD_NANOS) {
      recordSlowResponse(startNanos, nowNanos);
    } else if (!streak.isEmpty()) {
      synchronized (this) {
        streak = List.of();
      }
    }
  }

  private synchronized void recordSlowResponse(long startNanos, long nowNanos) {
    List<Sample> newStreak = new ArrayList<>(streak);
    newStreak.removeIf(
        sample -> !sample.isInWindow(nowNanos) || sample.receivedNanos() - startNanos > 0);
    newStreak.add(new Sample(nowNanos - startNanos, nowNanos));
    if (newStreak.size() == streakLength) {
      long minLatencyNanos = newStreak.stream().mapToLong(Sample::latencyNanos).min().orElseThrow();
      List<Sample> newMinimums = new ArrayList<>(streakMinimums);
      newMinimums.removeIf(
          sample -> sample.latencyNanos() <= minLatencyNanos || !sample.isInWindow(nowNanos));
      newMinimums.add(new Sample(minLatencyNanos, nowNanos));
      streakMinimums = newMinimums;
      newStreak.removeFirst();
    }
    streak = newStreak;
  }

  /**
   * Returns the highest latency sustained throughout a recent streak, or zero if there was no such
   * streak.
   */
  public Duration estimate(long nowNanos) {
    for (Sample sample : streakMinimums) { // Sorted by descending latency.
      if (sample.isInWindow(nowNanos)) {
        return Duration.ofNanos(sample.latencyNanos());
      }
    }
    return Duration.ZERO;
  }
}
