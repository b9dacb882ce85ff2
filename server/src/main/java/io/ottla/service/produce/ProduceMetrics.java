package io.ottla.service.produce;

import io.ottla.platform.metrics.Histogram;
import io.ottla.platform.metrics.TopicTraffic;

/**
 * Metrics of all produce paths. Thread-safe.
 *
 * @param traffic the appended events by topic, excluding deduplicated retries
 * @param latencyNanos the latency of each request or upload chunk, until its outcome was known
 */
public record ProduceMetrics(
    TopicTraffic traffic,
    Histogram latencyNanos,
    SchemaRejections rejections,
    SkippedEvents skipped) {
  /** Creates empty metrics. */
  public ProduceMetrics() {
    this(new TopicTraffic(), Histogram.ofNanos(), new SchemaRejections(), new SkippedEvents());
  }
}
