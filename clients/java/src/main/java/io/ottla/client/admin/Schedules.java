package io.ottla.client.admin;

import io.ottla.client.Experimental;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Json;
import io.ottla.client.wire.Request;
import io.ottla.client.wire.Response;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Manages schedules, as described in {@code docs/jobs/schedules.md}. Obtained from {@link
 * OttlaAdmin#schedules}, whose rules for timeouts and errors apply. Thread-safe.
 */
@Experimental
public final class Schedules {
  private final ClusterClient client;

  Schedules(ClusterClient client) {
    this.client = client;
  }

  /**
   * Creates a schedule. Repeating the call changes nothing. It fails with {@code schedule_exists}
   * if the name has another definition.
   *
   * @param name the name
   * @param topic the topic that receives the events
   * @param cron five fields: minute, hour, day of the month, month and day of the week
   * @param valueJson the value of each event, as JSON text
   * @param settings any of {@code time_zone}, {@code key} and {@code headers}
   * @return its description
   * @throws IllegalArgumentException if the value is not JSON, or is the literal {@code null}
   */
  public ScheduleDescription create(
      String name, String topic, String cron, String valueJson, Settings settings) {
    Request request =
        Request.post("schedule").field("name", name).field("topic", topic).field("cron", cron);
    return send(settings.withJson("value", valueJson).addTo(request));
  }

  /**
   * {@return the schedules}
   *
   * @param topic the topic that they publish to; null for all
   */
  public List<ScheduleDescription> list(@Nullable String topic) {
    return client.listAll(
        () -> Request.get("schedule").query("topic", topic),
        Schedules::read,
        "schedules",
        ScheduleDescription::of);
  }

  /**
   * {@return a description of the schedule}
   *
   * @param name the name
   */
  public ScheduleDescription describe(String name) {
    return send(Request.get("schedule", name));
  }

  /**
   * Changes the schedule. The setting {@code paused} pauses or resumes it.
   *
   * @param name the name
   * @param changes the settings accepted by {@code PATCH /schedule/NAME}
   * @return its description after the change
   */
  public ScheduleDescription alter(String name, Settings changes) {
    return send(changes.addTo(Request.patch("schedule", name)));
  }

  /**
   * Publishes the schedule's event once more, even if it is paused. A call that has failed without
   * a response may have published it, so repeating the call can publish it twice.
   *
   * @param name the name
   * @return the committed event
   */
  public ScheduledEvent runNow(String name) {
    return ScheduledEvent.of(client.send(Request.post("schedule", name, "run")));
  }

  /**
   * Deletes the schedule. Its events stay in their topic.
   *
   * @param name the name
   */
  public void delete(String name) {
    client.delete(Request.delete("schedule", name));
  }

  private ScheduleDescription send(Request request) {
    return ScheduleDescription.of(client.call(request, Schedules::read));
  }

  /** Reads a schedule or a page of them, and keeps each value as its JSON text. */
  private static Fields read(Response response) {
    try (JsonParser parser = Json.parser(response.body())) {
      parser.nextToken();
      return new Fields(readMembers(parser, response.body()));
    } catch (JacksonException e) {
      throw Response.malformed("The response is not valid JSON.", e);
    }
  }

  private static Map<String, Object> readMembers(JsonParser parser, byte[] body) {
    Map<String, Object> members = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      parser.nextToken();
      if (name.equals("schedules")) {
        List<Object> schedules = new ArrayList<>();
        while (parser.nextToken() == JsonToken.START_OBJECT) {
          schedules.add(readMembers(parser, body));
        }
        members.put(name, schedules);
      } else if (name.equals("value")) {
        byte[] text = Json.readRawValue(parser, body);
        members.put(
            name,
            text == null ? null : new Json.Verbatim(new String(text, StandardCharsets.UTF_8)));
      } else {
        members.put(name, Json.readValue(parser));
      }
    }
    return members;
  }
}
