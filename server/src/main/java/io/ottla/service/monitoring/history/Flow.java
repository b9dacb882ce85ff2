package io.ottla.service.monitoring.history;

/**
 * Events that were published and read. Immutable.
 *
 * @param publishedEvents the number of committed events
 * @param publishedBytes the size of their keys, values and headers, uncompressed
 * @param readEvents the number of events that were read for clients
 * @param readBytes the size of their keys, values and headers, uncompressed
 */
public record Flow(long publishedEvents, long publishedBytes, long readEvents, long readBytes) {
  /** No events. */
  public static final Flow NONE = new Flow(0, 0, 0, 0);

  /** Returns both together. */
  public Flow plus(Flow other) {
    return new Flow(
        publishedEvents + other.publishedEvents,
        publishedBytes + other.publishedBytes,
        readEvents + other.readEvents,
        readBytes + other.readBytes);
  }

  /** Returns what has been added since an earlier count; nothing is less than 0. */
  public Flow since(Flow earlier) {
    return new Flow(
        Math.max(0, publishedEvents - earlier.publishedEvents),
        Math.max(0, publishedBytes - earlier.publishedBytes),
        Math.max(0, readEvents - earlier.readEvents),
        Math.max(0, readBytes - earlier.readBytes));
  }
}
