package io.ottla.http.codec;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.json.Json;
import io.ottla.http.json.KnownFields;
import io.ottla.platform.json.Ascii;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.storage.record.DueTime;
import io.ottla.storage.record.Header;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Builds an event field by field from a streaming JSON parser. Can be reused for consecutive
 * events. Not thread-safe.
 *
 * <p>A field is <em>set</em> unless it is null or an empty collection of headers. Only fields that
 * are set conflict with others, because generated clients also send their unset ones.
 */
final class EventParser {
  private static final int MAX_HEADERS_PER_BODY = 100_000;
  private static final int MAX_DIGITS = 18;

  private static final int KEY = 1;
  private static final int KEY_BASE64 = 1 << 1;
  private static final int VALUE = 1 << 2;
  private static final int VALUE_BASE64 = 1 << 3;
  private static final int HEADERS = 1 << 4;
  private static final int HEADER_LIST = 1 << 5;
  private static final int TIMESTAMP = 1 << 6;
  private static final int PARTITION = 1 << 7;
  private static final int VALUE_TEXT = 1 << 8;
  private static final int ID = 1 << 9;
  private static final int DELAY = 1 << 10;
  private static final int DUE_AT = 1 << 11;
  private static final int SCHEMA_ID = 1 << 12;
  private static final int KEY_SCHEMA_ID = 1 << 13;

  /** The fields of an event. */
  static final KnownFields FIELDS =
      KnownFields.of(
              Set.of(
                  "id",
                  "key",
                  "key_base64",
                  "key_schema_id",
                  "value",
                  "value_base64",
                  "value_text",
                  "schema_id",
                  "headers",
                  "header_list",
                  "timestamp",
                  "partition",
                  "delay_ms",
                  "due_at"))
          .withSynonyms("value", Set.of("body", "content", "data", "event", "message", "payload"))
          .withFieldHint(
              "topic",
              "must be set on the request, not on an event: a request publishes to one topic");

  private final KnownFields knownFields;
  private final JsonParser parser;
  private final byte[] body;
  private final int fromBytes;
  private final int toBytes;
  private int seenFields;
  private @Nullable String firstSetField;
  private @Nullable Integer partition;
  private @Nullable ByteBuffer key;
  private @Nullable ByteBuffer value;
  private List<Header> headers = List.of();
  private long timestampMs = Event.NO_TIMESTAMP;
  private @Nullable String id;
  private boolean isDelayed;
  private long delayMs;
  private long dueMs = DueTime.NONE;
  private int schemaId = Event.NO_SCHEMA;
  private int keySchemaId = Event.NO_SCHEMA;
  private boolean isKeyJson;
  private int totalHeaders;

  /**
   * Creates a parser for the events in {@code body[fromBytes, toBytes)}.
   *
   * @param knownFields {@link #FIELDS}, optionally with hints for error messages
   */
  EventParser(KnownFields knownFields, JsonParser parser, byte[] body, int fromBytes, int toBytes) {
    this.knownFields = knownFields;
    this.parser = parser;
    this.body = body;
    this.fromBytes = fromBytes;
    this.toBytes = toBytes;
  }

  /** Clears the fields of the previous event. */
  void reset() {
    seenFields = 0;
    firstSetField = null;
    id = null;
    isDelayed = false;
    delayMs = 0;
    schemaId = Event.NO_SCHEMA;
    keySchemaId = Event.NO_SCHEMA;
    isKeyJson = false;
    dueMs = DueTime.NONE;
    partition = null;
    key = null;
    value = null;
    headers = List.of();
    timestampMs = Event.NO_TIMESTAMP;
  }

  /** Returns an event with the fields read so far. */
  Event build() {
    List<Header> allHeaders = dueMs == DueTime.NONE ? headers : DueTime.set(headers, dueMs);
    Event event =
        new Event(partition, key, value, allHeaders, timestampMs, null, delayMs)
            .withEncoding(Event.Encoding.of(keySchemaId, schemaId, isKeyJson));
    if ((seenFields & (VALUE | VALUE_BASE64 | VALUE_TEXT)) == 0) {
      event = event.withValueOmitted();
    }
    return id == null ? event : event.withId(id);
  }

  /** Returns the name of the first field that is set, if any. */
  @Nullable String firstSetField() {
    return firstSetField;
  }

  /**
   * Reads the field whose name is the current token. Leaves the parser at the last token of its
   * value.
   */
  void readField(String name) {
    readContent(name);
    boolean hasNoHeaders =
        headers.isEmpty() && (name.equals("headers") || name.equals("header_list"));
    if (firstSetField == null && parser.currentToken() != JsonToken.VALUE_NULL && !hasNoHeaders) {
      firstSetField = name;
    }
  }

  private void readContent(String name) {
    switch (name) {
      case "id" -> readId(name);
      case "schema_id" -> schemaId = readSchemaId(SCHEMA_ID, name);
      case "key_schema_id" -> keySchemaId = readSchemaId(KEY_SCHEMA_ID, name);
      case "delay_ms" -> readDelay(name);
      case "due_at" -> readDueTime(name);
      case "key" -> {
        markSeen(KEY, name);
        key = either(key, readKey(name), name);
      }
      case "key_base64" -> {
        markSeen(KEY_BASE64, name);
        key = either(key, readBase64(name), name);
      }
      case "value" -> {
        markSeen(VALUE, name);
        value = either(value, readValue(), name);
      }
      case "value_base64" -> {
        markSeen(VALUE_BASE64, name);
        value = either(value, readBase64(name), name);
      }
      case "value_text" -> {
        markSeen(VALUE_TEXT, name);
        value = either(value, readText(name), name);
      }
      case "headers" -> {
        markSeen(HEADERS, name);
        readHeaders(name);
      }
      case "header_list" -> {
        markSeen(HEADER_LIST, name);
        readHeaderList(name);
      }
      case "timestamp" -> {
        markSeen(TIMESTAMP, name);
        if (parser.nextToken() != JsonToken.VALUE_NULL) {
          timestampMs = readInteger(parser, name, 0, Long.MAX_VALUE);
        }
      }
      case "partition" -> {
        markSeen(PARTITION, name);
        if (parser.nextToken() != JsonToken.VALUE_NULL) {
          partition = (int) readInteger(parser, name, 0, Fields.MAX_PARTITION);
        }
      }
      case "producer_id", "producer_uuid", "sequence" ->
          throw ServiceException.invalid(
              name,
              "\""
                  + name
                  + "\" must be set on the request, not on an event: there is one sequence per"
                  + " request.");
      default -> throw knownFields.unknownField("", name);
    }
  }

  private int readSchemaId(int fieldBit, String name) {
    markSeen(fieldBit, name);
    return parser.nextToken() == JsonToken.VALUE_NULL
        ? Event.NO_SCHEMA
        : (int) readInteger(parser, name, 1, Integer.MAX_VALUE);
  }

  private void readDelay(String name) {
    markSeen(DELAY, name);
    if (parser.nextToken() != JsonToken.VALUE_NULL) {
      markDelayed(name);
      delayMs = readInteger(parser, name, 0, Event.MAX_DELAY_MS);
    }
  }

  private void readDueTime(String name) {
    markSeen(DUE_AT, name);
    if (readText(name) != null) {
      markDelayed(name);
      dueMs = Fields.parseTimeMs(name, parser.getString());
    }
  }

  private void readId(String name) {
    markSeen(ID, name);
    ByteBuffer bytes = readText(name);
    if (bytes != null && (!bytes.hasRemaining() || bytes.remaining() > Event.MAX_ID_BYTES)) {
      throw ServiceException.invalid(
          name,
          "\"id\" must be 1 to %d bytes long, not %d."
              .formatted(Event.MAX_ID_BYTES, bytes.remaining()));
    }
    id = bytes == null ? null : parser.getString();
  }

  /** Reads a JSON string and returns its content as UTF-8, or null for a JSON {@code null}. */
  private @Nullable ByteBuffer readText(String name) {
    JsonToken token = parser.nextToken();
    if (token != JsonToken.VALUE_NULL && token != JsonToken.VALUE_STRING) {
      throw ServiceException.invalid(name, "\"" + name + "\" must be a string.");
    }
    return token == JsonToken.VALUE_NULL ? null : ByteBuffer.wrap(utf8(name));
  }

  private void markSeen(int fieldBit, String name) {
    if ((seenFields & fieldBit) != 0) {
      throw KnownFields.duplicateField(name);
    }
    seenFields |= fieldBit;
  }

  /** Returns the one of two encodings of a field that is set, or null if neither is. */
  private static @Nullable ByteBuffer either(
      @Nullable ByteBuffer earlier, @Nullable ByteBuffer later, String name) {
    if (earlier != null && later != null) {
      throw conflict(name);
    }
    return later == null ? earlier : later;
  }

  private void setHeaders(List<Header> parsed, String name) {
    if (headers.isEmpty()) {
      headers = parsed;
    } else if (!parsed.isEmpty()) {
      throw conflict(name);
    }
  }

  private void markDelayed(String name) {
    if (isDelayed) {
      throw conflict(name);
    }
    isDelayed = true;
  }

  private static ServiceException conflict(String name) {
    return ServiceException.invalid(
        name, "\"" + name + "\" cannot be combined with another encoding of the same field.");
  }

  private @Nullable ByteBuffer readKey(String name) {
    JsonToken token = parser.nextToken();
    if (token == JsonToken.VALUE_NULL) {
      return null;
    }
    if (token != JsonToken.VALUE_STRING) {
      isKeyJson = true;
      return currentValue();
    }
    int from = tokenStartBytes() + 1;
    int to = from;
    while (to < toBytes && body[to] != '"' && body[to] != '\\') {
      to++;
    }
    if (to < toBytes && body[to] == '"') {
      return slice(from, to);
    }
    return ByteBuffer.wrap(utf8(name));
  }

  /** Returns the UTF-8 bytes of the current string token. */
  private byte[] utf8(String name) {
    return Utf8.encode(parser.getString(), name);
  }

  private @Nullable ByteBuffer readBase64(String name) {
    JsonToken token = parser.nextToken();
    return token == JsonToken.VALUE_NULL ? null : ByteBuffer.wrap(decodeBase64(token, name));
  }

  private byte[] decodeBase64(JsonToken token, String name) {
    if (token != JsonToken.VALUE_STRING) {
      throw ServiceException.invalid(name, "\"" + name + "\" must be a base64 string.");
    }
    try {
      return Base64.getDecoder().decode(parser.getString());
    } catch (IllegalArgumentException e) {
      throw ServiceException.invalid(name, "\"" + name + "\" is not valid base64.");
    }
  }

  /**
   * Returns the raw bytes of the next JSON value as a slice of the body, or null for a JSON {@code
   * null}.
   */
  private @Nullable ByteBuffer readValue() {
    return parser.nextToken() == JsonToken.VALUE_NULL ? null : currentValue();
  }

  private ByteBuffer currentValue() {
    int from = tokenStartBytes();
    switch (parser.currentToken()) {
      case START_OBJECT, START_ARRAY -> parser.skipChildren();
      case VALUE_STRING -> parser.finishToken();
      default -> {
        // A number or a boolean, which the parser has already consumed.
      }
    }
    int to = fromBytes + (int) parser.currentLocation().getByteOffset();
    return slice(from, to);
  }

  private void readHeaders(String name) {
    JsonToken token = parser.nextToken();
    if (token == JsonToken.VALUE_NULL) {
      return;
    }
    if (token != JsonToken.START_OBJECT) {
      throw ServiceException.invalid(name, "\"headers\" must be an object with string values.");
    }
    List<Header> parsed = new ArrayList<>();
    Set<String> names = new HashSet<>();
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String headerName = Json.originalName(parser, body, tokenStartBytes());
      if (!names.add(headerName)) {
        throw ServiceException.invalid(
            name, "Duplicate header name. Use \"header_list\" for repeated headers.");
      }
      if (parser.nextToken() != JsonToken.VALUE_STRING) {
        throw ServiceException.invalid(
            name, "Every header value must be a string. Use \"header_list\" for binary headers.");
      }
      addHeader(parsed, new Header(validateHeaderName(headerName, name), utf8(name)), name);
    }
    setHeaders(parsed, name);
  }

  private void readHeaderList(String name) {
    JsonToken token = parser.nextToken();
    if (token == JsonToken.VALUE_NULL) {
      return;
    }
    if (token != JsonToken.START_ARRAY) {
      throw ServiceException.invalid(name, "\"header_list\" must be a list of objects.");
    }
    List<Header> parsed = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      if (parser.currentToken() != JsonToken.START_OBJECT) {
        throw ServiceException.invalid(name, "\"header_list\" must be a list of objects.");
      }
      addHeader(parsed, readHeader(name), name);
    }
    setHeaders(parsed, name);
  }

  private Header readHeader(String name) {
    String headerName = null;
    byte[] content = null;
    String contentField = null;
    while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
      String field = parser.currentName();
      JsonToken token = parser.nextToken();
      switch (field) {
        case "name" -> {
          if (token != JsonToken.VALUE_STRING || headerName != null) {
            throw ServiceException.invalid(
                name, "A header must have exactly one \"name\", which must be a string.");
          }
          headerName = validateHeaderName(parser.getString(), name);
        }
        case "value", "value_base64" -> {
          boolean isSet = token != JsonToken.VALUE_NULL;
          if (field.equals(contentField) || (isSet && content != null)) {
            throw ServiceException.invalid(
                name, "A header must have exactly one \"value\" or \"value_base64\".");
          }
          contentField = field;
          if (isSet) {
            content = headerContent(token, field, name);
          }
        }
        default ->
            throw ServiceException.invalid(
                name,
                "Unknown field \""
                    + ServiceError.abbreviate(field)
                    + "\" in a header of \"header_list\".");
      }
    }
    if (headerName == null || contentField == null) {
      throw ServiceException.invalid(
          name, "A header needs a \"name\" and a \"value\" or \"value_base64\".");
    }
    return new Header(headerName, content);
  }

  private byte[] headerContent(JsonToken token, String field, String name) {
    if (field.equals("value_base64")) {
      return decodeBase64(token, name);
    }
    if (token != JsonToken.VALUE_STRING) {
      throw ServiceException.invalid(name, "A header's \"value\" must be a string.");
    }
    return utf8(name);
  }

  private static String validateHeaderName(String headerName, String field) {
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(headerName)) {
      throw ServiceException.invalid(field, "A header name contains an unpaired surrogate.");
    }
    return headerName;
  }

  private void addHeader(List<Header> parsed, Header header, String name) {
    if (++totalHeaders > MAX_HEADERS_PER_BODY) {
      throw ServiceException.invalid(
          name, "A request body may contain at most " + MAX_HEADERS_PER_BODY + " headers.");
    }
    parsed.add(header);
  }

  /** Returns the current token as an integer from {@code min} to {@code max}, inclusive. */
  static long readInteger(JsonParser parser, String name, long min, long max) {
    if (parser.currentToken() != JsonToken.VALUE_NUMBER_INT) {
      throw ServiceException.invalid(name, "\"" + name + "\" must be an integer.");
    }
    if (parser.getStringLength() <= MAX_DIGITS) {
      long number = parser.getLongValue();
      if (number >= min && number <= max) {
        return number;
      }
    }
    throw ServiceException.invalid(
        name,
        max == Long.MAX_VALUE
            ? "\"" + name + "\" is out of range."
            : "\"" + name + "\" must be from " + min + " to " + max + ".");
  }

  private int tokenStartBytes() {
    return fromBytes + (int) parser.currentTokenLocation().getByteOffset();
  }

  private ByteBuffer slice(int from, int to) {
    return Ascii.slice(body, from, to);
  }
}
