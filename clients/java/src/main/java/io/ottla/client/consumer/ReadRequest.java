package io.ottla.client.consumer;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The topic to be read by an {@link OttlaReader}, and the limits of the answer. Immutable.
 *
 * @param cluster the cluster's name; null if only one can be meant
 * @param topic the topic's name
 * @param maxEvents the largest number of events, 1 to 100,000
 * @param maxBytes the largest size of the events, up to 16 MiB, but at least one event
 * @param maxWait the longest time to wait for an event if there is none; up to a minute
 */
public record ReadRequest(
    @Nullable String cluster, String topic, int maxEvents, int maxBytes, Duration maxWait) {

  /**
   * {@return the same request with another wait}
   *
   * @param wait the longest time to wait for an event if there is none
   */
  public ReadRequest waiting(Duration wait) {
    return new ReadRequest(cluster, topic, maxEvents, maxBytes, wait);
  }
}
