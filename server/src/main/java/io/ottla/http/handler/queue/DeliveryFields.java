package io.ottla.http.handler.queue;

import io.ottla.http.codec.Fields;
import io.ottla.service.queue.ServedQueue;
import io.ottla.service.queue.ThrottledQueues;
import io.ottla.state.metadata.DeliverySettings;
import io.ottla.state.metadata.DeliverySettings.RateLimit;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.QueueCounts;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/** Parses the fields for a queue's {@link DeliverySettings}. Stateless. */
public final class DeliveryFields {
  public static final List<String> NAMES =
      List.of("rate_limit", "max_in_flight", "priorities", "fair", "max_per_key");

  private DeliveryFields() {}

  /**
   * Returns a function that applies the fields of a request, and leaves the other settings
   * unchanged. Null removes a setting.
   */
  static UnaryOperator<DeliverySettings> parseUpdate(Fields fields) {
    Optional<RateLimit> rateLimit =
        fields.object("rate_limit", Set.of("jobs", "per_ms")).map(DeliveryFields::parseRate);
    Optional<Integer> maxInFlight = parseMaximum(fields, "max_in_flight");
    Optional<Integer> maxPerKey = parseMaximum(fields, "max_per_key");
    Optional<Boolean> fair = fields.isNull("fair") ? Optional.of(false) : fields.bool("fair");
    Map<String, Integer> priorities = parsePriorities(fields);
    return current ->
        new DeliverySettings(
            fields.isNull("rate_limit") ? Optional.empty() : rateLimit.or(current::rateLimit),
            maxInFlight.orElse(current.maxInFlight()),
            fields.has("priorities") || fields.isNull("priorities")
                ? priorities
                : current.priorities(),
            fair.orElse(current.fair()),
            maxPerKey.orElse(current.maxPerKey()));
  }

  private static RateLimit parseRate(Fields rate) {
    return new RateLimit(
        rate.integer("jobs", 1, DeliverySettings.MAX_JOBS).orElseThrow(() -> rate.missing("jobs")),
        rate.integer("per_ms", RateLimit.MIN_PER_MS, RateLimit.MAX_PER_MS)
            .orElseThrow(() -> rate.missing("per_ms")));
  }

  /**
   * Returns 0 for null. A 0 is rejected, since its sender may have meant to stop all deliveries.
   */
  private static Optional<Integer> parseMaximum(Fields fields, String name) {
    return fields.isNull(name)
        ? Optional.of(0)
        : fields.integer(name, 1, DeliverySettings.MAX_JOBS).stream().boxed().findAny();
  }

  private static Map<String, Integer> parsePriorities(Fields fields) {
    Set<String> topics = fields.scalars("priorities").keySet();
    Map<String, Integer> priorities = new HashMap<>();
    fields
        .object("priorities", topics)
        .ifPresent(byTopic ->
            topics.forEach(topic ->
                priorities.put(
                    topic,
                    byTopic
                        .integer(
                            topic, -DeliverySettings.MAX_PRIORITY, DeliverySettings.MAX_PRIORITY)
                        .orElse(0))));
    return priorities;
  }

  /** The settings in a queue's description, and why its due jobs wait. */
  public record DeliveryJson(
      Optional<RateLimit> rateLimit,
      Optional<Integer> maxInFlight,
      Map<String, Integer> priorities,
      boolean fair,
      Optional<Integer> maxPerKey,
      Optional<ThrottledQueues.Cause> throttledBy,
      Optional<Instant> heldUntil) {
    static DeliveryJson of(ServedQueue queue, QueueCounts counts) {
      DeliverySettings settings = queue.queue().settings().delivery();
      var throttling = queue.awaitLeaders(served -> ThrottledQueues.describe(served, counts));
      return new DeliveryJson(
          settings.rateLimit(),
          Optional.of(settings.maxInFlight()).filter(max -> max > 0),
          settings.forTopics(queue.topics().stream().map(Topic::name).toList()).priorities(),
          settings.fair(),
          Optional.of(settings.maxPerKey()).filter(max -> max > 0),
          throttling.map(ThrottledQueues.Throttling::cause),
          throttling.flatMap(ThrottledQueues.Throttling::until));
    }
  }
}
