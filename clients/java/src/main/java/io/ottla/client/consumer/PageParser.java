package io.ottla.client.consumer;

import io.ottla.client.Header;
import io.ottla.client.OttlaException;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Json;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Utf8;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/** Reads one answer with events. A JSON value keeps its stored bytes. */
final class PageParser {
  private final JsonParser parser;
  private final byte[] body;

  private PageParser(JsonParser parser, byte[] body) {
    this.parser = parser;
    this.body = body;
  }

  /** The events of an answer, and its other members. */
  record Parsed(List<JsonEvent> events, Fields rest) {}

  static Parsed read(Response answer) {
    try (JsonParser parser = Json.parser(answer.body())) {
      return new PageParser(parser, answer.body()).read();
    } catch (JacksonException | IllegalArgumentException e) {
      throw OttlaException.noAnswer("bad_answer", "The answer is not what it should be.", e);
    }
  }

  private Parsed read() {
    List<JsonEvent> events = new ArrayList<>();
    Map<String, Object> members = new HashMap<>();
    parser.nextToken();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      parser.nextToken();
      if (name.equals("events")) {
        while (parser.nextToken() == JsonToken.START_OBJECT) {
          events.add(event());
        }
      } else {
        members.put(name, Json.value(parser));
      }
    }
    return new Parsed(events, new Fields(members));
  }

  static Page parse(Response answer) {
    Parsed parsed = read(answer);
    List<JsonEvent> events = parsed.events();
    Fields rest = parsed.rest();
    if (events.isEmpty() && Boolean.FALSE.equals(rest.members().get("leader"))) {
      throw OttlaException.noAnswer(
          "no_leader", "A partition has no leader, so its newest events may be missing.", null);
    }
    Long member = rest.optionalNumber("consumer_id");
    return member == null
        ? new Page(List.copyOf(events), rest.number("next_offset"), -1, null, Set.of())
        : new Page(List.copyOf(events), -1, member, rest.text("cursor"), GroupMember.owned(rest));
  }

  private JsonEvent event() {
    int from = (int) parser.currentTokenLocation().getByteOffset();
    Map<String, Object> members = new HashMap<>();
    byte[] json = null;
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      JsonToken token = parser.nextToken();
      if (name.equals("value")) {
        json = slice(token);
      } else {
        members.put(name, Json.value(parser));
      }
    }
    Fields event = new Fields(members);
    return new JsonEvent(
        new ConsumerRecord(
            event.text("topic"),
            event.integer("partition"),
            event.number("offset"),
            event.number("timestamp"),
            bytes(event, "key"),
            json == null ? bytes(event, "value") : json,
            headers(event)),
        Arrays.copyOfRange(body, from, (int) parser.currentLocation().getByteOffset()));
  }

  /** The bytes from the value's first token to its last byte; null for {@code null}. */
  private byte @Nullable [] slice(JsonToken token) {
    int from = (int) parser.currentTokenLocation().getByteOffset();
    switch (token) {
      case VALUE_NULL -> {
        return null;
      }
      case START_OBJECT, START_ARRAY -> parser.skipChildren();
      case VALUE_STRING -> parser.finishToken();
      default -> {
        // A number or a literal: the parser has read it to its end.
      }
    }
    return Arrays.copyOfRange(body, from, (int) parser.currentLocation().getByteOffset());
  }

  private static List<Header> headers(Fields event) {
    if (!event.members().containsKey("headers")) {
      return event.objects("header_list", one -> new Header(one.text("name"), bytes(one, "value")));
    }
    Fields texts = event.object("headers");
    return texts.members().keySet().stream().map(one -> Header.of(one, texts.text(one))).toList();
  }

  private static byte @Nullable [] bytes(Fields object, String name) {
    String base64 = object.optionalText(name + "_base64");
    return base64 == null
        ? Utf8.bytes(object.optionalText(name))
        : Base64.getDecoder().decode(base64);
  }
}
