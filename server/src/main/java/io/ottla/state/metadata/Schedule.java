package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.security.authorization.Owner;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * The definition of a schedule, which publishes an event at the times of a cron expression. Its
 * progress is stored in a data group. Immutable.
 *
 * @param id distinguishes the schedule from an earlier one of the same name
 * @param topic a name, so the schedule outlives the topic's deletion
 * @param value JSON text, or empty for an event without a value
 * @param periods at least one, in order and without overlap. The last has no end. The others ended
 *     with a change of the expression, and then had a time that was not yet published
 */
public record Schedule(
    @JsonProperty("id") UUID id,
    @JsonProperty("name") String name,
    @JsonProperty("owner") Owner owner,
    @JsonProperty("topic") String topic,
    @JsonProperty("key") Optional<String> key,
    @JsonProperty("value") Optional<String> value,
    @JsonProperty("headers") Map<String, String> headers,
    @JsonProperty("paused") boolean paused,
    @JsonProperty("periods") List<Period> periods) {
  /** The heap of a definition without its text, and of its progress on three replicas. */
  private static final int BASE_BYTES = 1400;

  private static final int ELEMENT_BYTES = 160;

  /**
   * The times of an expression in {@code (afterMs, untilMs]}, in epoch milliseconds.
   *
   * @param timeZone an IANA time zone
   */
  public record Period(
      @JsonProperty("cron") String cron,
      @JsonProperty("time_zone") String timeZone,
      @JsonProperty("after_ms") long afterMs,
      @JsonProperty("until_ms") long untilMs) {}

  public Schedule {
    headers = headers.isEmpty() ? Map.of() : Collections.unmodifiableMap(new TreeMap<>(headers));
    periods = List.copyOf(periods);
    if (periods.isEmpty()) {
      throw new IllegalArgumentException("schedule has no period: " + name);
    }
  }

  /** Returns the period of the present expression. */
  public Period currentPeriod() {
    return periods.getLast();
  }

  /** Returns a copy that is paused. */
  public Schedule pause() {
    return new Schedule(id, name, owner, topic, key, value, headers, true, periods);
  }

  /** Estimates the heap that the schedule takes in a process with three replicas. */
  long heapBytes() {
    long bytes = BASE_BYTES + name.length() + owner.id().length() + 4L * topic.length();
    bytes += 2L * (key.orElse("").length() + value.orElse("").length());
    for (Map.Entry<String, String> header : headers.entrySet()) {
      bytes += ELEMENT_BYTES + 2L * (header.getKey().length() + header.getValue().length());
    }
    for (Period period : periods) {
      bytes += period.cron().length() + period.timeZone().length();
    }
    return bytes + (periods.size() - 1L) * ELEMENT_BYTES;
  }
}
