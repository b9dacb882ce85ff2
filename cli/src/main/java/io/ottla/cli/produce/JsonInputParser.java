package io.ottla.cli.produce;

import io.ottla.cli.produce.InputParser.InvalidLineException;
import io.ottla.client.Header;
import io.ottla.client.wire.Json;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.TokenStreamFactory;
import tools.jackson.core.json.JsonFactory;

/**
 * Parses an event in the format of {@code consume --json}, preserving the exact bytes of its value.
 * The offset and uid fields are ignored.
 */
final class JsonInputParser implements InputParser {

  private final JsonFactory jsonFactory =
      JsonFactory.builder().disable(TokenStreamFactory.Feature.CHARSET_DETECTION).build();

  @Override
  public Event parse(byte[] line) throws InvalidLineException {
    try (JsonParser parser =
        jsonFactory.createParser(ObjectReadContext.empty(), line, 0, line.length)) {
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new InvalidLineException("is not a JSON object");
      }
      EventBuilder builder = new EventBuilder(line, parser);
      while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = parser.currentName();
        builder.readField(name, parser.nextToken());
      }
      if (parser.nextToken() != null) {
        throw new InvalidLineException("has more than one JSON object");
      }
      return builder.build();
    } catch (JacksonException | IllegalArgumentException e) {
      throw new InvalidLineException("is not an event in the format of `consume --json`");
    }
  }

  /** Collects the fields of one event during parsing. Single use; not thread-safe. */
  private static final class EventBuilder {
    private final byte[] line;
    private final JsonParser parser;
    private @Nullable String topic;
    private byte @Nullable [] key;
    private byte @Nullable [] keyJson;
    private byte @Nullable [] value;
    private @Nullable Integer partition;
    private @Nullable Long timestamp;
    private @Nullable Integer schemaId;
    private @Nullable Integer keySchemaId;
    private List<Header> headers = List.of();

    EventBuilder(byte[] line, JsonParser parser) {
      this.line = line;
      this.parser = parser;
    }

    Event build() throws InvalidLineException {
      if (keySchemaId == null && keyJson != null && key == null) {
        throw new InvalidLineException(
            "has a key that is not a string; put it in quotes, or add key_schema_id");
      }
      return new Event(
          topic,
          keySchemaId == null ? key : keyJson,
          value,
          partition,
          timestamp,
          headers,
          schemaId,
          keySchemaId);
    }

    void readField(String name, JsonToken token) throws InvalidLineException {
      switch (name) {
        case "topic" -> topic = readTopic(token);
        case "offset", "uid", "decode_error" -> parser.skipChildren();
        case "schema_id" -> schemaId = parser.getIntValue();
        case "partition" -> partition = parser.getIntValue();
        case "timestamp" -> timestamp = parser.getLongValue();
        case "key_schema_id" -> keySchemaId = parser.getIntValue();
        case "key" -> {
          key = token == JsonToken.VALUE_STRING ? readString(token) : null;
          keyJson = Json.readRawValue(parser, line);
        }
        case "key_base64" -> key = Base64.getDecoder().decode(parser.getString());
        case "value" -> value = Json.readRawValue(parser, line);
        case "value_base64" -> value = Base64.getDecoder().decode(parser.getString());
        case "headers" -> headers = readHeaderMap(token);
        case "header_list" -> headers = readHeaderList(token);
        default -> throw new InvalidLineException("has an unknown field \"" + name + "\"");
      }
    }

    private @Nullable String readTopic(JsonToken token) {
      byte[] name = readString(token);
      return name == null ? null : new String(name, StandardCharsets.UTF_8);
    }

    private byte @Nullable [] readString(JsonToken token) {
      return switch (token) {
        case VALUE_NULL -> null;
        case VALUE_STRING -> parser.getString().getBytes(StandardCharsets.UTF_8);
        default -> throw new IllegalArgumentException("expected a string");
      };
    }

    private List<Header> readHeaderMap(JsonToken token) {
      List<Header> result = new ArrayList<>();
      expect(token, JsonToken.START_OBJECT);
      while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = parser.currentName();
        result.add(new Header(name, readString(parser.nextToken())));
      }
      return result;
    }

    private List<Header> readHeaderList(JsonToken token) {
      List<Header> result = new ArrayList<>();
      expect(token, JsonToken.START_ARRAY);
      while (parser.nextToken() == JsonToken.START_OBJECT) {
        String name = null;
        byte[] headerValue = null;
        while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
          String field = parser.currentName();
          byte[] text = readString(parser.nextToken());
          switch (field) {
            case "name" -> name = new String(required(text), StandardCharsets.UTF_8);
            case "value" -> headerValue = text;
            case "value_base64" -> headerValue = Base64.getDecoder().decode(required(text));
            default -> throw new IllegalArgumentException(field);
          }
        }
        result.add(new Header(required(name), headerValue));
      }
      return result;
    }

    private static <T> T required(@Nullable T value) {
      if (value == null) {
        throw new IllegalArgumentException("a required field is missing");
      }
      return value;
    }

    private static void expect(JsonToken token, JsonToken expected) {
      if (token != expected) {
        throw new IllegalArgumentException("expected " + expected);
      }
    }
  }
}
