package io.ottla.kafka.server;

import io.ottla.testkit.HangTimeout;
import java.util.HashMap;
import java.util.Map;

/** The configuration of Kafka's Java clients in tests. */
public final class KafkaClients {
  private KafkaClients() {}

  /**
   * Returns a mutable configuration for any type of client, whose timeouts expire only if a request
   * hangs.
   *
   * @param overrides further settings, which take precedence
   */
  public static Map<String, Object> config(String bootstrapServers, Map<String, ?> overrides) {
    Map<String, Object> config = new HashMap<>();
    config.put("bootstrap.servers", bootstrapServers);
    config.put("socket.connection.setup.timeout.ms", HangTimeout.MILLIS);
    config.put("socket.connection.setup.timeout.max.ms", HangTimeout.MILLIS);
    config.put("request.timeout.ms", HangTimeout.MILLIS);
    config.put("default.api.timeout.ms", HangTimeout.MILLIS);
    config.put("max.block.ms", HangTimeout.MILLIS);
    config.put("transaction.timeout.ms", HangTimeout.MILLIS);
    // The producer requires more than the request timeout.
    config.put("delivery.timeout.ms", 2 * HangTimeout.MILLIS);
    config.putAll(overrides);
    return config;
  }

  /** Returns the configuration without further settings. */
  public static Map<String, Object> config(String bootstrapServers) {
    return config(bootstrapServers, Map.of());
  }
}
