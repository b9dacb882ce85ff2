package io.ottla.http.codec;

import io.ottla.http.codec.ProduceBody.ProduceFields;
import io.ottla.http.json.Json;
import io.ottla.http.json.KnownFields;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * The general parser for JSON bodies of {@code POST /events}. Accepts every valid body and reports
 * a specific error for an invalid one. Event values are slices of the body, without surrounding
 * whitespace. Each instance parses one body. Not thread-safe.
 */
final class ProduceParser {
  private static final String EVENTS = "events";
  private static final int NO_INDEX = -1;

  /**
   * The allowed top-level fields. Includes the event fields, because the body may be a single
   * event.
   */
  private static final KnownFields FIELDS =
      EventParser.FIELDS
          .and(
              Set.of(
                  "topic",
                  "cluster",
                  "results",
                  "producer_id",
                  "producer_uuid",
                  "sequence",
                  "timeout_ms",
                  EVENTS))
          .withSynonyms(EVENTS, Set.of("batch", "messages", "records"));

  private final byte[] body;
  private final int fromBytes;
  private final int toBytes;
  private final ProduceFields fields = new ProduceFields();

  /** The top-level field names read so far. Duplicates are rejected regardless of their value. */
  private final Set<String> seenNames = new HashSet<>();

  /** The index of the event being parsed, or {@link #NO_INDEX} outside the {@code events} array. */
  private int eventIndex = NO_INDEX;

  private ProduceParser(byte[] body, int fromBytes, int toBytes) {
    this.body = body;
    this.fromBytes = fromBytes;
    this.toBytes = toBytes;
  }

  /** Parses {@code body[fromBytes, toBytes)}, which must be valid UTF-8. */
  static ProduceFields read(byte[] body, int fromBytes, int toBytes) {
    ProduceParser parser = new ProduceParser(body, fromBytes, toBytes);
    try {
      return parser.read();
    } catch (JacksonException | IllegalStateException e) {
      throw parser.withEventIndex(Json.parseError(e).exception());
    } catch (ServiceException e) {
      throw parser.withEventIndex(e);
    }
  }

  private ProduceFields read() {
    try (JsonParser parser = Json.parser(body, fromBytes, toBytes)) {
      EventParser topLevelEvent = new EventParser(FIELDS, parser, body, fromBytes, toBytes);
      readDocument(parser, topLevelEvent);
      String setField = topLevelEvent.firstSetField();
      if (setField != null && fields.events != null && fields.events.isEmpty()) {
        fields.events = null;
      }
      fields.fieldBesideEvents = fields.events == null ? null : setField;
      fields.singleEvent = topLevelEvent.build();
      return fields;
    }
  }

  private void readDocument(JsonParser parser, EventParser topLevelEvent) {
    JsonToken firstToken = parser.nextToken();
    if (firstToken == null) {
      throw ServiceException.invalid(
          "topic",
          "The body is empty. Send a JSON object, such as {\"topic\":\"orders\",\"value\":1}.");
    }
    if (firstToken != JsonToken.START_OBJECT) {
      throw new ServiceException(ErrorCode.INVALID_REQUEST, "The body must be a JSON object.");
    }
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      if (!seenNames.add(name)) {
        throw KnownFields.duplicateField(name);
      }
      switch (name) {
        case "topic" -> fields.topic = readString(parser, name);
        case "cluster" -> fields.cluster = readString(parser, name);
        case "results" -> fields.results = readString(parser, name);
        case "producer_id" -> fields.producerId = readLong(parser, name, 1, Long.MAX_VALUE);
        case "producer_uuid" -> fields.producerUuid = readString(parser, name);
        case "sequence" -> fields.sequence = readLong(parser, name, 0, Long.MAX_VALUE);
        case "timeout_ms" ->
            fields.timeoutMs = readLong(parser, name, 1, ProduceBody.MAX_TIMEOUT_MS);
        case EVENTS -> readEvents(parser);
        default -> topLevelEvent.readField(name);
      }
    }
    if (parser.nextToken() != null) {
      throw new ServiceException(
          ErrorCode.INVALID_REQUEST,
          "Unexpected content after the JSON object. To send one object per line, use"
              + " Content-Type: application/x-ndjson.");
    }
  }

  private void readEvents(JsonParser parser) {
    fields.events = new ArrayList<>();
    // Some languages encode an empty list as null.
    if (parser.nextToken() == JsonToken.VALUE_NULL) {
      return;
    }
    if (parser.currentToken() != JsonToken.START_ARRAY) {
      throw ServiceException.invalid(EVENTS, "\"events\" must be a list of objects.");
    }
    EventParser eventParser = new EventParser(EventParser.FIELDS, parser, body, fromBytes, toBytes);
    for (eventIndex = 0; parser.nextToken() != JsonToken.END_ARRAY; eventIndex++) {
      if (eventIndex == ProduceBody.MAX_EVENTS) {
        eventIndex = NO_INDEX;
        throw ServiceError.of(
                ErrorCode.BATCH_TOO_LARGE,
                "A JSON body may contain at most " + ProduceBody.MAX_EVENTS + " events.")
            .inField(EVENTS)
            .exception();
      }
      if (parser.currentToken() != JsonToken.START_OBJECT) {
        throw ServiceException.invalid(EVENTS, "Every event must be a JSON object.");
      }
      eventParser.reset();
      while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
        eventParser.readField(parser.currentName());
      }
      fields.events.add(eventParser.build());
    }
    eventIndex = NO_INDEX;
  }

  /**
   * Reads an integer within the inclusive bounds. JSON {@code null} is treated as an absent field.
   */
  private static long readLong(JsonParser parser, String name, long min, long max) {
    return parser.nextToken() == JsonToken.VALUE_NULL
        ? ProduceFields.UNSET
        : EventParser.readInteger(parser, name, min, max);
  }

  private static @Nullable String readString(JsonParser parser, String name) {
    JsonToken token = parser.nextToken();
    if (token != JsonToken.VALUE_NULL && token != JsonToken.VALUE_STRING) {
      throw ServiceException.invalid(name, "\"" + name + "\" must be a string.");
    }
    return token == JsonToken.VALUE_NULL ? null : parser.getString();
  }

  private ServiceException withEventIndex(ServiceException e) {
    return eventIndex == NO_INDEX ? e : e.error().atIndex(eventIndex).exception();
  }
}
