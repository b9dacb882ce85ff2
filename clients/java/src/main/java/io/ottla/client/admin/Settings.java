package io.ottla.client.admin;

import io.ottla.client.wire.Request;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a topic, a queue or a cluster, by their names in the HTTP API. The server checks
 * them, and its page {@code /docs} gives their units and bounds. Immutable.
 */
public final class Settings {
  /** No settings: a new topic or cluster gets the defaults. */
  public static final Settings NONE = new Settings(Map.of());

  private final Map<String, Object> values;

  private Settings(Map<String, Object> values) {
    this.values = values;
  }

  /**
   * {@return these settings and one more}
   *
   * @param name such as {@code partitions}, {@code retention_hours} or {@code num_brokers}
   * @param value a number or a text; null leaves the setting out. An empty {@link Optional} is sent
   *     as JSON's null, which turns {@code kafka_port} off
   */
  public Settings with(String name, @Nullable Object value) {
    Map<String, Object> more = new LinkedHashMap<>(values);
    more.compute(name, (same, old) -> value);
    return new Settings(more);
  }

  /** {@return whether nothing is set} */
  public boolean isEmpty() {
    return values.isEmpty();
  }

  Request addTo(Request request) {
    values.forEach(request::field);
    return request;
  }
}
