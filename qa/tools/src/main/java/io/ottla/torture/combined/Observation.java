package io.ottla.torture.combined;

import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * An event as a client received it. Immutable.
 *
 * @param position null for a webhook request, which has none
 * @param uid null for a Kafka consumer, which sees none
 * @param delivery the delivery count, starting at 1; 0 if the event did not come from a queue
 */
record Observation(String name, @Nullable Position position, @Nullable String uid, int delivery) {
  record Position(String topic, int partition, long offset) {}

  /** Parses the {@code events} of an HTTP response. */
  static List<Observation> allOf(JsonNode response) {
    return response.required("events").valueStream().map(Observation::of).toList();
  }

  private static Observation of(JsonNode event) {
    return new Observation(
        event.required("value").asString(),
        new Position(
            event.required("topic").asString(),
            event.required("partition").asInt(),
            event.required("offset").asLong()),
        event.required("uid").asString(),
        event.path("delivery").asInt(0));
  }
}
