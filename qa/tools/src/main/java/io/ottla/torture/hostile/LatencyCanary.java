package io.ottla.torture.hostile;

import io.ottla.driver.Api;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * A well-behaved client that publishes up to 20 events per second and records the latency of each.
 * Not thread-safe.
 */
public final class LatencyCanary {
  private static final long PAUSE_NANOS = 50_000_000;

  private final Api api;
  private final String topic;

  /**
   * Creates a canary.
   *
   * @param topic a single-partition topic with no other producers
   */
  public LatencyCanary(Api api, String topic) {
    this.api = api;
    this.topic = topic;
  }

  /**
   * The results of a measurement. Immutable.
   *
   * @param sortedMillis latencies of the requests that returned {@code 201}, in ascending order
   * @param failures number of requests with any other status or no response
   */
  public record PublishStats(List<Double> sortedMillis, int failures) {
    /** Returns the latency at a percentile from 0 to 100, or 0 if no request succeeded. */
    public double percentileMillis(int percent) {
      int count = sortedMillis.size();
      return count == 0 ? 0 : sortedMillis.get(Math.min(count - 1, count * percent / 100));
    }

    public int successes() {
      return sortedMillis.size();
    }
  }

  /** Publishes for the given time and returns the results. */
  public PublishStats measure(long durationNanos) throws InterruptedException {
    List<Double> latenciesMillis = new ArrayList<>();
    int failures = 0;
    long endNanos = System.nanoTime() + durationNanos;
    while (System.nanoTime() < endNanos) {
      long startNanos = System.nanoTime();
      if (tryPublish()) {
        latenciesMillis.add((System.nanoTime() - startNanos) / 1e6);
      } else {
        failures++;
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    latenciesMillis.sort(null);
    return new PublishStats(List.copyOf(latenciesMillis), failures);
  }

  private boolean tryPublish() throws InterruptedException {
    try {
      return api.post("/events", Api.object().put("topic", topic).put("value", 1)).status() == 201;
    } catch (IOException e) {
      return false;
    }
  }
}
