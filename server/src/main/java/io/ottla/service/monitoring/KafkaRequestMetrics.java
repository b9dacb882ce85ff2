package io.ottla.service.monitoring;

import io.ottla.platform.metrics.Histogram;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;

/**
 * Request and connection metrics of the Kafka protocol. Its listeners record them, and {@code GET
 * /metrics} exports them. Thread-safe.
 */
public final class KafkaRequestMetrics {
  private final Map<String, ApiMetrics> apis = new ConcurrentHashMap<>();
  private final AtomicInteger connections = new AtomicInteger();
  private final LongAdder rejectedConnections = new LongAdder();

  /**
   * The metrics of one API.
   *
   * @param latencyNanos time from receiving a request to writing its response; the sample count is
   *     the number of requests
   * @param failures number of requests that caused their connection to close
   * @param errors number of responses by the name of one of their errors
   */
  public record ApiMetrics(
      Histogram latencyNanos,
      LongAdder failures,
      Map<String, LongAdder> errors,
      LongAdder receivedBytes,
      LongAdder sentBytes) {
    private ApiMetrics() {
      this(
          Histogram.ofNanos(),
          new LongAdder(),
          new ConcurrentHashMap<>(),
          new LongAdder(),
          new LongAdder());
    }

    /** Counts a response with an error, such as {@code OFFSET_OUT_OF_RANGE}. */
    public void recordError(String error) {
      errors.computeIfAbsent(error, _ -> new LongAdder()).increment();
    }
  }

  /** Returns the metrics of an API. They are kept forever, so the name must not be client input. */
  public ApiMetrics of(String api) {
    ApiMetrics metrics = apis.get(api);
    return metrics == null ? apis.computeIfAbsent(api, _ -> new ApiMetrics()) : metrics;
  }

  /** Adjusts the number of open connections: 1 on accept, -1 on close. */
  public void addConnections(int delta) {
    connections.addAndGet(delta);
  }

  /** Returns the number of open connections. */
  public int connections() {
    return connections.get();
  }

  /** Counts a connection that was closed because of an invalid or unauthenticated request. */
  public void recordRejectedConnection() {
    rejectedConnections.increment();
  }

  /** Returns the metrics of each API that has been called, by API name, such as {@code Produce}. */
  public Map<String, ApiMetrics> apis() {
    return apis;
  }

  /** Returns the number of connections closed because of an invalid or unauthenticated request. */
  public long rejectedConnections() {
    return rejectedConnections.sum();
  }
}
