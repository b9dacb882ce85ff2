package io.ottla.http.codec;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.Json;
import io.ottla.http.json.KnownFields;
import io.ottla.service.produce.TransactionEvents.TopicEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;

/** Reads the events of {@code POST /transaction}, each of which names its topic. Stateless. */
public final class TransactionParser {
  private static final String EVENTS = "events";
  private static final KnownFields KNOWN = EventParser.FIELDS.and(Set.of("topic"));

  private TransactionParser() {}

  /**
   * Returns the events, whose values are slices of the body. {@code fields} were read from it, so
   * it is valid JSON.
   */
  public static List<TopicEvent> events(Fields fields, byte[] body, int lengthBytes)
      throws InvalidJsonException {
    List<Fields> listed = fields.objects(EVENTS, KNOWN);
    List<TopicEvent> events = new ArrayList<>();
    if (listed.isEmpty()) {
      return events;
    }
    int from = Json.afterByteOrderMark(body, lengthBytes);
    try (JsonParser parser = Json.parser(body, from, lengthBytes)) {
      parser.nextToken();
      while (!EVENTS.equals(parser.nextName())) {
        parser.nextToken();
        parser.skipChildren();
      }
      parser.nextToken();
      EventParser event = new EventParser(KNOWN, parser, body, from, lengthBytes);
      for (Fields one : listed) {
        String topic = one.requiredText("topic");
        parser.nextToken();
        event.begin();
        for (String name = parser.nextName(); name != null; name = parser.nextName()) {
          if (name.equals("topic")) {
            parser.nextToken();
          } else {
            event.field(name);
          }
        }
        events.add(new TopicEvent(topic, event.end()));
      }
      return events;
    } catch (JacksonException e) {
      throw new InvalidJsonException(Json.refusal(e).atIndex(events.size()));
    } catch (InvalidJsonException e) {
      throw new InvalidJsonException(e.refusal().atIndex(events.size()));
    }
  }
}
