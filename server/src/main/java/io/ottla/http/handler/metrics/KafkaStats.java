package io.ottla.http.handler.metrics;

import io.ottla.platform.metrics.Histogram;
import java.util.List;
import java.util.Map;

/**
 * A snapshot of the request and connection statistics for Kafka clients. Immutable.
 *
 * @param connections the number of open connections
 * @param rejectedConnections the number of connections closed because the client sent invalid or
 *     disallowed input
 */
public record KafkaStats(int connections, long rejectedConnections, List<ApiStats> apis) {
  /**
   * Statistics for one Kafka API.
   *
   * @param name the API name, such as {@code Produce}
   * @param latencyNanos the time until each response was written
   * @param errors the number of responses, keyed by the name of their first error
   * @param failures the number of requests that caused their connection to be closed
   */
  public record ApiStats(
      String name,
      Histogram latencyNanos,
      Map<String, Long> errors,
      long failures,
      long receivedBytes,
      long sentBytes) {}
}
