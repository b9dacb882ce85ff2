package io.ottla.service.monitoring.history;

/**
 * Event and byte counts of published and read traffic. Immutable.
 *
 * @param publishedEvents the number of committed events
 * @param publishedBytes the uncompressed size of their keys, values and headers
 * @param readEvents the number of events read by clients
 * @param readBytes the uncompressed size of their keys, values and headers
 */
public record TrafficSample(
    long publishedEvents, long publishedBytes, long readEvents, long readBytes) {
  /** No traffic. */
  public static final TrafficSample ZERO = new TrafficSample(0, 0, 0, 0);

  /** Returns the sum of both samples. */
  public TrafficSample plus(TrafficSample other) {
    return new TrafficSample(
        publishedEvents + other.publishedEvents,
        publishedBytes + other.publishedBytes,
        readEvents + other.readEvents,
        readBytes + other.readBytes);
  }

  /** Returns the increase since an earlier sample. Negative differences are clamped to 0. */
  public TrafficSample minus(TrafficSample earlier) {
    return new TrafficSample(
        Math.max(0, publishedEvents - earlier.publishedEvents),
        Math.max(0, publishedBytes - earlier.publishedBytes),
        Math.max(0, readEvents - earlier.readEvents),
        Math.max(0, readBytes - earlier.readBytes));
  }
}
