package io.ottla.broker.produce;

import io.ottla.broker.traffic.TopicTraffic;
import io.ottla.metrics.Histogram;

/**
 * Counts of all published events. Thread-safe.
 *
 * @param traffic the events that were appended, by topic; a repetition of a sequence counts once
 * @param nanos the time until the outcome of a request, or of a piece of an upload, was known
 */
public record ProduceCounts(TopicTraffic traffic, Histogram nanos) {
  /** Creates counts of nothing. */
  public ProduceCounts() {
    this(new TopicTraffic(), Histogram.ofNanos());
  }
}
