package io.ottla.http.json;

import io.ottla.platform.json.Utf8;
import io.ottla.platform.memory.MemoryReservation;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.text.ByteOrderMark;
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
 * Parses a small request body into Java objects. A field value is a scalar ({@link String}, {@link
 * NumberLiteral}, {@link Boolean} or null), a list or map of scalars, or a list of maps of scalars.
 * No request field has any other structure, so anything else is replaced by {@link Nested}.
 * Duplicate fields are rejected, and the total number of values is bounded.
 */
public final class JsonTree {
  /** The maximum number of values: enough for 10,000 offsets with all their fields. */
  private static final int MAX_VALUES = 50_000;

  /** The heap of one value without its text, including its copy in the request's fields. */
  private static final int VALUE_BYTES = 256;

  /** The values that are reserved at a time. The first ones count as part of the connection. */
  private static final int VALUES_PER_RESERVATION = 32;

  private static final int UNRESERVED_BODY_BYTES = 4 * 1024;

  private final JsonParser parser;
  private final MemoryReservation memory;
  private final KnownFields knownFields;
  private int valueCount;

  /**
   * An unparsed JSON number.
   *
   * @param isInteger whether it has neither a fraction nor an exponent
   */
  public record NumberLiteral(String text, boolean isInteger) {}

  /**
   * The verbatim value, other than null, of a {@linkplain KnownFields#withJsonField JSON field}.
   */
  public record JsonText(String text) {}

  /** A placeholder for an object or array in a position where it is not allowed. */
  record Nested() {}

  private JsonTree(JsonParser parser, KnownFields knownFields, MemoryReservation memory) {
    this.memory = memory;
    this.parser = parser;
    this.knownFields = knownFields;
  }

  /**
   * Parses the object in {@code body[0, lengthBytes)}. A blank body yields an empty map.
   *
   * @param knownFields the allowed top-level fields
   * @param memory is charged for the objects before they are created
   * @throws ServiceException if the body is malformed or has an unknown or duplicate field, or if
   *     memory is lacking
   */
  public static Map<String, @Nullable Object> readObject(
      byte[] body, int lengthBytes, KnownFields knownFields, MemoryReservation memory) {
    if (lengthBytes > UNRESERVED_BODY_BYTES) {
      reserve(memory, (long) Character.BYTES * lengthBytes);
    }
    int from = ByteOrderMark.length(body, 0, lengthBytes);
    if (!Utf8.isValid(body, from, lengthBytes)) {
      throw new ServiceException(ErrorCode.INVALID_REQUEST, "The body is not valid UTF-8.");
    }
    try (JsonParser parser = Json.parser(body, from, lengthBytes)) {
      JsonToken firstToken = parser.nextToken();
      if (firstToken == null) {
        return Map.of();
      }
      if (firstToken != JsonToken.START_OBJECT) {
        throw new ServiceException(ErrorCode.INVALID_REQUEST, "The body must be a JSON object.");
      }
      Map<String, @Nullable Object> members =
          new JsonTree(parser, knownFields, memory).readFields(body, from);
      if (parser.nextToken() != null) {
        throw new ServiceException(
            ErrorCode.INVALID_REQUEST, "Unexpected content after the JSON object.");
      }
      return members;
    } catch (JacksonException | IllegalStateException e) {
      throw Json.parseError(e).exception();
    }
  }

  private Map<String, @Nullable Object> readFields(byte[] body, int fromBytes) {
    Map<String, @Nullable Object> fields = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      if (!knownFields.contains(name)) {
        throw knownFields.unknownField("", name);
      }
      if (fields.containsKey(name)) {
        throw KnownFields.duplicateField(name);
      }
      if (knownFields.isJsonField(name)) {
        fields.put(name, readJsonText(body, fromBytes));
        continue;
      }
      fields.put(
          name,
          switch (parser.nextToken()) {
            case START_ARRAY -> readArray(name);
            case START_OBJECT -> readMembers(name);
            default -> readScalar();
          });
    }
    return fields;
  }

  private @Nullable JsonText readJsonText(byte[] body, int fromBytes) {
    if (parser.nextToken() == JsonToken.VALUE_NULL) {
      return null;
    }
    int start = (int) parser.currentTokenLocation().getByteOffset();
    parser.skipChildren();
    parser.finishToken();
    int length = (int) parser.currentLocation().getByteOffset() - start;
    return new JsonText(new String(body, fromBytes + start, length, StandardCharsets.UTF_8));
  }

  private List<@Nullable Object> readArray(String arrayName) {
    List<@Nullable Object> elements = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      boolean isObject = parser.currentToken() == JsonToken.START_OBJECT;
      elements.add(isObject ? readMembers(arrayName + "[" + elements.size() + "]") : readScalar());
    }
    return elements;
  }

  /** Reads a nested object. Its field names are validated later, by the code that uses it. */
  private Map<String, @Nullable Object> readMembers(String path) {
    countValue();
    Map<String, @Nullable Object> members = new LinkedHashMap<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String name = parser.currentName();
      if (members.containsKey(name)) {
        throw KnownFields.duplicateField(path + "." + ServiceError.abbreviate(name));
      }
      parser.nextToken();
      members.put(name, readScalar());
    }
    return members;
  }

  private @Nullable Object readScalar() {
    countValue();
    return switch (parser.currentToken()) {
      case START_OBJECT, START_ARRAY -> {
        parser.skipChildren();
        yield new Nested();
      }
      case VALUE_STRING -> parser.getString();
      case VALUE_NUMBER_INT -> new NumberLiteral(parser.getString(), true);
      case VALUE_NUMBER_FLOAT -> new NumberLiteral(parser.getString(), false);
      case VALUE_TRUE -> true;
      case VALUE_FALSE -> false;
      default -> null;
    };
  }

  private void countValue() {
    if (++valueCount > MAX_VALUES) {
      throw new ServiceException(
          ErrorCode.INVALID_REQUEST, "The body has more than " + MAX_VALUES + " values.");
    }
    if (valueCount % VALUES_PER_RESERVATION == 0) {
      reserve(memory, (long) VALUES_PER_RESERVATION * VALUE_BYTES);
    }
  }

  private static void reserve(MemoryReservation memory, long bytes) {
    if (memory.tryReserve(bytes)) {
      return;
    }
    throw memory.wouldExceedCapacity(bytes)
        ? new ServiceException(
            ErrorCode.INVALID_REQUEST,
            "The body has more values than this client has memory for. Send less, or raise"
                + " --memory.")
        : ServiceError.of(ErrorCode.OVERLOADED, "the memory for requests is exhausted")
            .retrySoon()
            .exception();
  }
}
