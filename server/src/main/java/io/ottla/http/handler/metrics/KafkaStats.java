package io.ottla.http.handler.metrics;

import io.ottla.platform.metrics.Histogram;
import java.util.List;
import java.util.Map;

/**
 * The counts of requests and connections of Kafka's clients at one moment. Immutable.
 *
 * @param connections the number of open connections
 * @param refused the number of connections that were closed because of what their clients sent
 */
public record KafkaStats(int connections, long refused, List<ApiNumbers> apis) {
  /**
   * The counts of one API.
   *
   * @param name the name, such as {@code Produce}
   * @param nanos the time until each answer was written
   * @param errors the number of answers by the name of their first error
   * @param failures the number of requests that ended their connection
   */
  public record ApiNumbers(
      String name,
      Histogram nanos,
      Map<String, Long> errors,
      long failures,
      long receivedBytes,
      long sentBytes) {}
}
