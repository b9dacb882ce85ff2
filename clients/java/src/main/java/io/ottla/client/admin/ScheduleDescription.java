package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Json;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A schedule, which publishes an event at the times of a cron expression. The event's key, value
 * and headers are absent unless the caller is the owner or may consume the topic. Immutable.
 *
 * @param name the name, unique within its cluster
 * @param cluster the cluster name
 * @param cron the five fields of the expression
 * @param timeZone the IANA name of the expression's time zone
 * @param topic the topic that receives the events
 * @param key the key of each event; null if there is none
 * @param valueJson the value of each event as JSON text; null if there is none
 * @param headers the headers of each event
 * @param paused whether its times pass without an event
 * @param owner its owner
 * @param nextTimes the next three times; empty while it is paused
 * @param lastEvent the latest event, also from a manual run; null if there is none
 * @param error why it cannot publish; null if nothing is known to prevent it
 * @param json the JSON document that the server returned
 */
@Experimental
public record ScheduleDescription(
    String name,
    String cluster,
    String cron,
    String timeZone,
    String topic,
    @Nullable String key,
    @Nullable String valueJson,
    Map<String, String> headers,
    boolean paused,
    String owner,
    List<Instant> nextTimes,
    @Nullable ScheduledEvent lastEvent,
    @Nullable String error,
    String json) {
  static ScheduleDescription of(Fields fields) {
    return new ScheduleDescription(
        fields.text("name"),
        fields.text("cluster"),
        fields.text("cron"),
        fields.text("time_zone"),
        fields.text("topic"),
        fields.optionalText("key"),
        fields.members().get("value") instanceof Json.Verbatim value ? value.text() : null,
        fields.textMap("headers"),
        fields.flag("paused"),
        fields.text("owner"),
        fields.texts("next_times").stream().map(Instant::parse).toList(),
        fields.has("last_event") ? ScheduledEvent.of(fields.object("last_event")) : null,
        fields.optionalText("error"),
        fields.json());
  }
}
