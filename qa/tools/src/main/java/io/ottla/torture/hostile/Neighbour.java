package io.ottla.torture.hostile;

import io.ottla.testkit.Api;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * A well-behaved client. It publishes an event up to twenty times a second and notes how long each
 * publish took. One owner at a time.
 */
public final class Neighbour {
  private static final long PAUSE_NANOS = 50_000_000;

  private final Api api;
  private final String topic;

  /**
   * @param topic a topic with one partition, to which nobody else writes
   */
  public Neighbour(Api api, String topic) {
    this.api = api;
    this.topic = topic;
  }

  /**
   * The results of the client's requests. Immutable.
   *
   * @param sortedMillis the times of the requests that were answered with {@code 201}, the shortest
   *     first
   * @param refused the number of requests that were answered with anything else, or not at all
   */
  public record Service(List<Double> sortedMillis, int refused) {
    /**
     * Returns the time below which this percentage of the requests stayed; 0 if there were none.
     */
    public double percentileMillis(int percent) {
      int count = sortedMillis.size();
      return count == 0 ? 0 : sortedMillis.get(Math.min(count - 1, count * percent / 100));
    }

    public int served() {
      return sortedMillis.size();
    }
  }

  /** Publishes for the given time and returns the results. */
  public Service work(long forNanos) throws InterruptedException {
    List<Double> millis = new ArrayList<>();
    int refused = 0;
    long endNanos = System.nanoTime() + forNanos;
    while (System.nanoTime() < endNanos) {
      long startNanos = System.nanoTime();
      if (isServed()) {
        millis.add((System.nanoTime() - startNanos) / 1e6);
      } else {
        refused++;
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
    millis.sort(null);
    return new Service(List.copyOf(millis), refused);
  }

  private boolean isServed() throws InterruptedException {
    try {
      return api.post("/events", Api.object().put("topic", topic).put("value", 1)).status() == 201;
    } catch (IOException e) {
      return false;
    }
  }
}
