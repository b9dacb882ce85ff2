package io.ottla.client.consumer;

import io.ottla.client.Header;
import io.ottla.client.Internal;
import io.ottla.client.OttlaException;
import io.ottla.client.wire.Fields;
import io.ottla.client.wire.Json;
import io.ottla.client.wire.Response;
import io.ottla.client.wire.Utf8;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Parses a response that contains events. Reads and polls get a binary page, whose events {@link
 * BinaryEvents} decodes, and whose other fields are JSON. Jobs are always JSON, and the exact bytes
 * of their values are preserved.
 */
@Internal
public final class PageParser {
  /** The {@code Accept} header of a read or poll. A server of version 1 responds with JSON. */
  static final String ACCEPT = BinaryEvents.MEDIA_TYPE + ", application/json";

  private final JsonParser parser;
  private final byte[] body;
  private final List<Integer> deliveries = new ArrayList<>();
  private final List<String> leases = new ArrayList<>();

  private PageParser(JsonParser parser, byte[] body) {
    this.parser = parser;
    this.body = body;
  }

  /**
   * The events of a response and its other top-level fields.
   *
   * @param deliveries the attempt number of each event; empty unless they come from a queue
   * @param leases the lease of each event; empty unless they come from a take
   */
  record Parsed(
      List<ConsumerRecord> events,
      List<Integer> deliveries,
      List<String> leases,
      Fields otherFields) {}

  static Parsed read(Response response) {
    if (!response.headers().allValues("Content-Type").contains(BinaryEvents.MEDIA_TYPE)) {
      return readJson(response.body());
    }
    ByteBuffer page = ByteBuffer.wrap(response.body());
    List<ConsumerRecord> events = BinaryEvents.read(page);
    byte[] summary = Arrays.copyOfRange(page.array(), page.position(), page.limit());
    return new Parsed(events, List.of(), List.of(), readJson(summary).otherFields());
  }

  /**
   * {@return the events of a JSON response, in order}
   *
   * @param response a JSON object with the field {@code events}, in UTF-8
   * @throws OttlaException if the response is malformed
   */
  public static List<ConsumerRecord> jsonEvents(byte[] response) {
    return readJson(response).events();
  }

  private static Parsed readJson(byte[] body) {
    try (JsonParser parser = Json.parser(body)) {
      return new PageParser(parser, body).read();
    } catch (JacksonException | IllegalArgumentException e) {
      throw Response.malformed("The response is malformed.", e);
    }
  }

  private Parsed read() {
    List<ConsumerRecord> events = new ArrayList<>();
    Map<String, Object> fields = new HashMap<>();
    parser.nextToken();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      parser.nextToken();
      if (name.equals("events")) {
        while (parser.nextToken() == JsonToken.START_OBJECT) {
          events.add(readEvent());
        }
      } else {
        fields.put(name, Json.readValue(parser));
      }
    }
    return new Parsed(List.copyOf(events), deliveries, leases, new Fields(fields));
  }

  static PartitionPage partitionPage(Response response) {
    Parsed parsed = readFromLeader(response);
    Fields fields = parsed.otherFields();
    return new PartitionPage(
        parsed.events(),
        fields.number("next_offset"),
        fields.text("cursor"),
        isBlockedByTransaction(fields),
        fields.count("filter_errors"),
        fields.isTrue("scan_limit_reached"));
  }

  static TopicPage topicPage(Response response) {
    Parsed parsed = readFromLeader(response);
    Fields fields = parsed.otherFields();
    boolean isScanLimitReached = fields.isTrue("scan_limit_reached");
    return new TopicPage(
        parsed.events(),
        fields.text("cursor"),
        fields.objects("skipped", SkippedRange::of),
        fields.count("filter_errors"),
        isScanLimitReached,
        parsed.events().isEmpty() && !isScanLimitReached && !fields.has("skipped"));
  }

  static GroupPage groupPage(Response response) {
    Parsed parsed = readFromLeader(response);
    Fields fields = parsed.otherFields();
    return new GroupPage(
        parsed.events(),
        fields.number("consumer_id"),
        fields.text("cursor"),
        Membership.of(fields),
        fields.objects("skipped", SkippedRange::of),
        fields.count("filter_errors"),
        fields.isTrue("scan_limit_reached"));
  }

  /** Rejects an empty response that did not come from the leader. */
  private static Parsed readFromLeader(Response response) {
    Parsed parsed = read(response);
    if (parsed.events().isEmpty()
        && Boolean.FALSE.equals(parsed.otherFields().members().get("from_leader"))) {
      throw OttlaException.noResponse(
          "no_leader",
          "A partition has no reachable leader, so its newest events may be missing.",
          null);
    }
    return parsed;
  }

  private static boolean isBlockedByTransaction(Fields fields) {
    long nextOffset = fields.number("next_offset");
    return fields.number("last_stable_offset") <= nextOffset
        && nextOffset < fields.number("end_offset");
  }

  private ConsumerRecord readEvent() {
    int from = (int) parser.currentTokenLocation().getByteOffset();
    Map<String, Object> fields = new HashMap<>();
    byte[] rawKey = null;
    byte[] rawValue = null;
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      parser.nextToken();
      if (name.equals("value")) {
        rawValue = Json.readRawValue(parser, body);
      } else if (name.equals("key")) {
        if (parser.currentToken() == JsonToken.VALUE_STRING) {
          fields.put(name, parser.getString());
        }
        rawKey = Json.readRawValue(parser, body);
      } else {
        fields.put(name, Json.readValue(parser));
      }
    }
    Fields event = new Fields(fields);
    if (fields.containsKey("delivery")) {
      deliveries.add(event.integer("delivery"));
    }
    if (fields.containsKey("lease")) {
      leases.add(event.text("lease"));
    }
    return ConsumerRecord.builder(
            event.text("topic"), event.integer("partition"), event.number("offset"))
        .timestamp(event.number("timestamp"))
        .key(fields.containsKey("key_schema_id") ? rawKey : bytes(event, "key"))
        .value(rawValue == null ? bytes(event, "value") : rawValue)
        .headers(headers(event))
        .uid(event.text("uid"))
        .cursor(event.optionalText("cursor"))
        .schemaId(event.optionalInteger("schema_id"))
        .decodeError(event.optionalText("decode_error"))
        .keySchemaId(event.optionalInteger("key_schema_id"))
        .json(Arrays.copyOfRange(body, from, (int) parser.currentLocation().getByteOffset()))
        .build();
  }

  private static List<Header> headers(Fields event) {
    if (!event.members().containsKey("headers")) {
      return event.objects(
          "header_list", header -> new Header(header.text("name"), bytes(header, "value")));
    }
    Fields headerMap = event.object("headers");
    return headerMap.members().keySet().stream()
        .map(name -> Header.of(name, headerMap.text(name)))
        .toList();
  }

  private static byte @Nullable [] bytes(Fields object, String name) {
    String base64 = object.optionalText(name + "_base64");
    return base64 == null
        ? Utf8.bytes(object.optionalText(name))
        : Base64.getDecoder().decode(base64);
  }
}
