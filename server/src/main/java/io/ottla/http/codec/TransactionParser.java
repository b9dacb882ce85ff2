package io.ottla.http.codec;

import io.ottla.http.json.Json;
import io.ottla.http.json.KnownFields;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.text.ByteOrderMark;
import io.ottla.service.produce.TransactionEvents.TopicEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;

/** Parses the events of {@code POST /transaction}, each of which specifies its own topic. */
public final class TransactionParser {
  private static final String EVENTS = "events";
  private static final KnownFields EVENT_FIELDS = EventParser.FIELDS.and(Set.of("topic"));

  private TransactionParser() {}

  /**
   * Parses the {@code events} array. The event values are slices of {@code body}.
   *
   * @param fields the fields already parsed from {@code body}, which is therefore valid JSON
   * @return the events, or an empty list if there are none
   */
  public static List<TopicEvent> parseEvents(Fields fields, byte[] body, int lengthBytes) {
    List<Fields> eventObjects = fields.objects(EVENTS, EVENT_FIELDS);
    List<TopicEvent> events = new ArrayList<>();
    if (eventObjects.isEmpty()) {
      return events;
    }
    int from = ByteOrderMark.length(body, 0, lengthBytes);
    try (JsonParser parser = Json.parser(body, from, lengthBytes)) {
      parser.nextToken();
      while (!EVENTS.equals(parser.nextName())) {
        parser.nextToken();
        parser.skipChildren();
      }
      parser.nextToken();
      EventParser eventParser = new EventParser(EVENT_FIELDS, parser, body, from, lengthBytes);
      for (Fields eventObject : eventObjects) {
        String topic = eventObject.requiredText("topic");
        parser.nextToken();
        eventParser.reset();
        for (String name = parser.nextName(); name != null; name = parser.nextName()) {
          if (name.equals("topic")) {
            parser.nextToken();
          } else {
            eventParser.readField(name);
          }
        }
        events.add(new TopicEvent(topic, eventParser.build()));
      }
      return events;
    } catch (JacksonException e) {
      throw Json.parseError(e).atIndex(events.size()).exception();
    } catch (ServiceException e) {
      throw e.error().atIndex(events.size()).exception();
    }
  }
}
