package io.ottla.http.codec;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.json.Json;
import io.ottla.http.json.KnownFields;
import io.ottla.platform.json.Ascii;
import io.ottla.platform.json.JsonScanner;
import io.ottla.platform.json.JsonScanner.ScanResult;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Parses lines that each contain one event object. A fast path scans the common case of a key and a
 * value, after an optional timestamp and partition, without extra whitespace. All other lines,
 * including possibly invalid ones, fall back to {@link EventParser}, which accepts everything that
 * the fast path does and produces the error messages. Not thread-safe.
 */
public final class EventLine implements LineParser {
  private static final byte[] KEY = Ascii.bytes("\"key\":\"");
  private static final byte[] VALUE_AFTER_KEY = Ascii.bytes(",\"value\":");
  private static final byte[] KEY_AFTER_VALUE = Ascii.bytes(",\"key\":\"");
  private static final byte[] VALUE = Ascii.bytes("\"value\":");
  private static final byte[] TIMESTAMP = Ascii.bytes("\"timestamp\":");
  private static final byte[] PARTITION = Ascii.bytes("\"partition\":");

  private static final KnownFields FIELDS =
      EventParser.FIELDS.withGeneralHint(
          "Use lines=value or items=value to publish each line or item as an event value.");

  /** Maximum nesting depth of a value. The enclosing event object takes up one level. */
  private static final int MAX_VALUE_DEPTH = Json.MAX_DEPTH - 1;

  private final LineJson json = new LineJson();

  @Override
  public Event parse(byte[] bytes, int from, int to) {
    Event event = parseFast(bytes, from, to);
    return event != null ? event : parseFull(bytes, from, to);
  }

  /** Parses a line on the fast path. Returns null if it needs the full parser. */
  static @Nullable Event parseFast(byte[] bytes, int from, int to) {
    if (to - from < VALUE.length || bytes[from] != '{' || bytes[to - 1] != '}') {
      return null;
    }
    int partitionFrom = skipInteger(bytes, from + 1, to, TIMESTAMP, 18);
    int contentFrom = skipInteger(bytes, partitionFrom, to, PARTITION, 6);
    Event event = parseContent(bytes, contentFrom, to);
    if (event == null || contentFrom == from + 1) {
      return event;
    }
    long timestampMs =
        partitionFrom == from + 1 ? Event.NO_TIMESTAMP : toLong(bytes, from + 1 + TIMESTAMP.length);
    Integer partition =
        contentFrom == partitionFrom ? null : (int) toLong(bytes, partitionFrom + PARTITION.length);
    return new Event(partition, event.key(), event.value(), List.of(), timestampMs);
  }

  /**
   * Returns the position after a field with a natural number and its comma, or else {@code from}.
   */
  private static int skipInteger(byte[] bytes, int from, int to, byte[] name, int maxDigits) {
    if (!Ascii.startsWith(bytes, from, to, name)) {
      return from;
    }
    int first = from + name.length;
    int end = first;
    while (bytes[end] >= '0' && bytes[end] <= '9') {
      end++; // the line ends with a brace
    }
    boolean isValid = end > first && end - first <= (bytes[first] == '0' ? 1 : maxDigits);
    return isValid && bytes[end] == ',' ? end + 1 : from;
  }

  private static long toLong(byte[] bytes, int from) {
    long number = 0;
    for (int i = from; bytes[i] != ','; i++) {
      number = 10 * number + (bytes[i] - '0');
    }
    return number;
  }

  private static @Nullable Event parseContent(byte[] bytes, int from, int to) {
    if (Ascii.startsWith(bytes, from, to, VALUE)) {
      return bytes[to - 2] == '"'
          ? parseKeyLast(bytes, from + VALUE.length, to - 2)
          : toEvent(bytes, null, from + VALUE.length, to - 1);
    }
    return Ascii.startsWith(bytes, from, to, KEY)
        ? parseKeyFirst(bytes, from + KEY.length, to - 1)
        : null;
  }

  private static @Nullable Event parseKeyFirst(byte[] bytes, int keyFrom, int valueTo) {
    int keyTo = keyFrom;
    while (keyTo < valueTo && bytes[keyTo] != '"') {
      keyTo++;
    }
    int valueFrom = keyTo + 1 + VALUE_AFTER_KEY.length;
    return Ascii.startsWith(bytes, keyTo + 1, valueTo, VALUE_AFTER_KEY)
            && isUnescapedString(bytes, keyFrom, keyTo)
        ? toEvent(bytes, Ascii.slice(bytes, keyFrom, keyTo), valueFrom, valueTo)
        : null;
  }

  /**
   * Parses a line that ends with a string. That string is the key if a complete value precedes it,
   * and otherwise part of the value.
   */
  private static @Nullable Event parseKeyLast(byte[] bytes, int valueFrom, int keyTo) {
    int keyFrom = keyTo;
    while (keyFrom > valueFrom && bytes[keyFrom - 1] != '"') {
      keyFrom--;
    }
    int valueTo = keyFrom - KEY_AFTER_VALUE.length;
    if (valueTo <= valueFrom || !Ascii.startsWith(bytes, valueTo, keyFrom, KEY_AFTER_VALUE)) {
      return toEvent(bytes, null, valueFrom, keyTo + 1); // There is no key, only a value.
    }
    return isUnescapedString(bytes, keyFrom, keyTo)
        ? toEvent(bytes, Ascii.slice(bytes, keyFrom, keyTo), valueFrom, valueTo)
        : null;
  }

  /** Returns whether the bytes are valid JSON string content without escape sequences. */
  private static boolean isUnescapedString(byte[] bytes, int from, int to) {
    int highBits = 0;
    for (int i = from; i < to; i++) {
      byte b = bytes[i];
      if (b == '\\' || (b >= 0 && b < ' ')) {
        return false;
      }
      highBits |= b;
    }
    return highBits >= 0 || Utf8.isValid(bytes, from, to);
  }

  private static @Nullable Event toEvent(
      byte[] bytes, @Nullable ByteBuffer key, int valueFrom, int valueTo) {
    int from = Json.skipWhitespace(bytes, valueFrom, valueTo);
    int to = Json.skipTrailingWhitespace(bytes, from, valueTo);
    if (JsonScanner.scan(bytes, from, to, MAX_VALUE_DEPTH) == ScanResult.NOT_JSON) {
      return null;
    }
    // The only JSON value that starts with "n" is null.
    ByteBuffer value = bytes[from] == 'n' ? null : Ascii.slice(bytes, from, to);
    return new Event(null, key, value, List.of(), Event.NO_TIMESTAMP);
  }

  /** Parses any valid event line, without using the fast path. */
  Event parseFull(byte[] bytes, int from, int to) {
    return parseObject(json, FIELDS, (_, _) -> false, bytes, from, to);
  }

  /** Reads the fields of a line that are not event fields. */
  @FunctionalInterface
  interface ExtraFieldReader {
    /**
     * Reads the field whose name is the current token, up to the last token of its value.
     *
     * @return false, without advancing the parser, if the field is not recognized
     */
    boolean tryRead(String name, JsonParser parser);
  }

  /** Parses an event object that may contain additional fields. */
  static Event parseObject(
      LineJson json,
      KnownFields knownFields,
      ExtraFieldReader extraFields,
      byte[] bytes,
      int from,
      int to) {
    if (!Utf8.isValid(bytes, from, to)) {
      throw new ServiceException(ErrorCode.INVALID_REQUEST, "The line is not valid UTF-8.");
    }
    try (JsonParser parser = json.parser(bytes, from, to)) {
      EventParser eventParser = new EventParser(knownFields, parser, bytes, from, to);
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw new ServiceException(ErrorCode.INVALID_REQUEST, "Every event must be a JSON object.");
      }
      while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = parser.currentName();
        if (!extraFields.tryRead(name, parser)) {
          eventParser.readField(name);
        }
      }
      if (parser.nextToken() != null) {
        throw new ServiceException(
            ErrorCode.INVALID_REQUEST, "Unexpected content after the event's JSON object.");
      }
      return eventParser.build();
    } catch (JacksonException | IllegalStateException e) {
      throw Json.parseError("line", e).exception();
    }
  }
}
