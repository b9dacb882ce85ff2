package io.ottla.client.consumer;

import io.ottla.client.Experimental;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The topic and fetch limits of an {@link OttlaReader} call. Immutable.
 *
 * @param cluster the cluster name; null to let the server choose
 * @param topic the topic name
 * @param maxEvents the maximum number of events, 1 to 100,000
 * @param maxBytes the maximum total size of the events, up to 16 MiB; the first event is returned
 *     even if it is larger
 * @param maxWait how long to wait if no event is available, up to one minute
 * @param filter a CEL expression, as described in {@code docs/filters.md}; null for all events
 * @param raw whether values with a schema id are returned as stored, instead of as JSON
 */
@Experimental
public record ReadRequest(
    @Nullable String cluster,
    String topic,
    int maxEvents,
    int maxBytes,
    Duration maxWait,
    @Nullable String filter,
    boolean raw) {

  /**
   * Creates a request without a filter.
   *
   * @param cluster the cluster name, or null
   * @param topic the topic name
   * @param maxEvents the maximum number of events
   * @param maxBytes the maximum total size of the events
   * @param maxWait how long to wait if no event is available
   */
  public ReadRequest(
      @Nullable String cluster, String topic, int maxEvents, int maxBytes, Duration maxWait) {
    this(cluster, topic, maxEvents, maxBytes, maxWait, null, false);
  }

  /**
   * {@return a copy of this request with a different filter}
   *
   * @param newFilter a CEL expression; null for all events
   */
  public ReadRequest withFilter(@Nullable String newFilter) {
    return new ReadRequest(cluster, topic, maxEvents, maxBytes, maxWait, newFilter, raw);
  }

  /**
   * {@return a copy of this request with a different long-poll timeout}
   *
   * @param newMaxWait how long to wait if no event is available
   */
  public ReadRequest withMaxWait(Duration newMaxWait) {
    return new ReadRequest(cluster, topic, maxEvents, maxBytes, newMaxWait, filter, raw);
  }

  /**
   * {@return a copy of this request that does or does not decode values}
   *
   * @param isRaw true for the stored bytes
   */
  public ReadRequest withRaw(boolean isRaw) {
    return new ReadRequest(cluster, topic, maxEvents, maxBytes, maxWait, filter, isRaw);
  }
}
