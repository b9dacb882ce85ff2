package io.ottla.kafka.server;

import io.ottla.platform.metrics.Histogram;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** Counts the requests and connections of Kafka's clients. Thread-safe. */
public final class KafkaCounts {
  private final Map<String, ApiCounts> apis = new ConcurrentHashMap<>();
  private final LongAdder refused = new LongAdder();

  /**
   * The counts of one API.
   *
   * @param nanos the time until each answer was written; its number of values is the number of
   *     requests
   * @param failures the requests that ended their connection
   * @param errors the answers by the name of their error; see {@link Audit#errorOf}
   */
  public record ApiCounts(
      Histogram nanos,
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

    void answered(Errors error, long bytes) {
      sentBytes.add(bytes);
      if (error != Errors.NONE) {
        errors.computeIfAbsent(error.name(), _ -> new LongAdder()).increment();
      }
    }
  }

  ApiCounts of(ApiKeys key) {
    ApiCounts known = apis.get(key.name);
    return known == null ? apis.computeIfAbsent(key.name, _ -> new ApiCounts()) : known;
  }

  void refused() {
    refused.increment();
  }

  /** The counts of each API that was called, by its name, such as {@code Produce}. */
  public Map<String, ApiCounts> apis() {
    return apis;
  }

  /** The number of connections that were closed because of what their clients sent, or did not. */
  public long refusedConnections() {
    return refused.sum();
  }
}
