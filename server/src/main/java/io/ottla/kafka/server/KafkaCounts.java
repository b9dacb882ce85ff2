package io.ottla.kafka.server;

import io.ottla.platform.metrics.Histogram;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Request and connection metrics of the Kafka server. Thread-safe. */
public final class KafkaCounts {
  private final Map<String, ApiCounts> apis = new ConcurrentHashMap<>();
  private final LongAdder rejectedConnections = new LongAdder();

  /**
   * The metrics of one API.
   *
   * @param latencyNanos time from receiving a request to writing its response; the sample count is
   *     the number of requests
   * @param failures number of requests that caused their connection to close
   * @param errors number of responses by error name; see {@link Audit#primaryError}
   */
  public record ApiCounts(
      Histogram latencyNanos,
      LongAdder failures,
      Map<String, LongAdder> errors,
      LongAdder receivedBytes,
      LongAdder sentBytes) {
    private ApiCounts() {
      this(
          Histogram.ofNanos(),
          new LongAdder(),
          new ConcurrentHashMap<>(),
          new LongAdder(),
          new LongAdder());
    }

    void recordResponse(Errors error, long bytes) {
      sentBytes.add(bytes);
      if (error != Errors.NONE) {
        errors.computeIfAbsent(error.name(), _ -> new LongAdder()).increment();
      }
    }
  }

  ApiCounts of(ApiKeys key) {
    ApiCounts counts = apis.get(key.name);
    return counts == null ? apis.computeIfAbsent(key.name, _ -> new ApiCounts()) : counts;
  }

  void recordRejectedConnection() {
    rejectedConnections.increment();
  }

  /** Returns the metrics of each API that has been called, by API name, such as {@code Produce}. */
  public Map<String, ApiCounts> apis() {
    return apis;
  }

  /** Returns the number of connections closed because of an invalid or unauthenticated request. */
  public long rejectedConnections() {
    return rejectedConnections.sum();
  }
}
