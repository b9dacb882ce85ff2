package io.ottla.http.codec;

import io.ottla.cluster.append.Event;
import io.ottla.http.json.Ascii;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.Json;
import io.ottla.http.json.JsonScan;
import io.ottla.http.json.JsonScan.Finding;
import io.ottla.http.json.KnownFields;
import io.ottla.http.json.Utf8;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;

/**
 * Reads lines that are event objects. Most lines have a key and a value and no spaces around them,
 * and are read by a scan. All other lines, and those that may be wrong, go to {@link EventParser}.
 * It accepts the same lines, and says what is wrong. One owner at a time.
 */
public final class EventLine implements LineParser {
  private static final byte[] KEY = Ascii.bytes("{\"key\":\"");
  private static final byte[] VALUE_AFTER_KEY = Ascii.bytes(",\"value\":");
  private static final byte[] KEY_AFTER_VALUE = Ascii.bytes(",\"key\":\"");
  private static final byte[] VALUE = Ascii.bytes("{\"value\":");

  private static final KnownFields FIELDS =
      EventParser.FIELDS.hint(
          "With lines=value, or items=value, each is an event's value as it stands.");

  /** The deepest nesting of a value, which stands one level within its line. */
  private static final int MAX_VALUE_DEPTH = Json.MAX_DEPTH - 1;

  private final LineJson json = new LineJson();

  @Override
  public Event parse(byte[] bytes, int from, int to) throws InvalidJsonException {
    Event event = parseSimple(bytes, from, to);
    return event != null ? event : parseAny(bytes, from, to);
  }

  /** Reads a line that is simple enough for a scan. Returns null for any other line. */
  static @Nullable Event parseSimple(byte[] bytes, int from, int to) {
    if (to - from < VALUE.length || bytes[to - 1] != '}') {
      return null;
    }
    if (Ascii.startsWith(bytes, from, to, VALUE)) {
      return bytes[to - 2] == '"'
          ? keyLast(bytes, from + VALUE.length, to - 2)
          : event(bytes, null, from + VALUE.length, to - 1);
    }
    return Ascii.startsWith(bytes, from, to, KEY)
        ? keyFirst(bytes, from + KEY.length, to - 1)
        : null;
  }

  private static @Nullable Event keyFirst(byte[] bytes, int keyFrom, int valueTo) {
    int keyTo = keyFrom;
    while (keyTo < valueTo && bytes[keyTo] != '"') {
      keyTo++;
    }
    int valueFrom = keyTo + 1 + VALUE_AFTER_KEY.length;
    return Ascii.startsWith(bytes, keyTo + 1, valueTo, VALUE_AFTER_KEY)
            && isPlain(bytes, keyFrom, keyTo)
        ? event(bytes, Ascii.slice(bytes, keyFrom, keyTo), valueFrom, valueTo)
        : null;
  }

  /**
   * Reads a line that ends with a string. This string is the key, and not a part of the value, if a
   * whole value stands before it.
   */
  private static @Nullable Event keyLast(byte[] bytes, int valueFrom, int keyTo) {
    int keyFrom = keyTo;
    while (keyFrom > valueFrom && bytes[keyFrom - 1] != '"') {
      keyFrom--;
    }
    int valueTo = keyFrom - KEY_AFTER_VALUE.length;
    if (valueTo <= valueFrom || !Ascii.startsWith(bytes, valueTo, keyFrom, KEY_AFTER_VALUE)) {
      return event(bytes, null, valueFrom, keyTo + 1); // no key: all of it is the value
    }
    return isPlain(bytes, keyFrom, keyTo)
        ? event(bytes, Ascii.slice(bytes, keyFrom, keyTo), valueFrom, valueTo)
        : null;
  }

  /** Returns whether the bytes can be the inside of a string without escapes. */
  private static boolean isPlain(byte[] bytes, int from, int to) {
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

  private static @Nullable Event event(
      byte[] bytes, @Nullable ByteBuffer key, int valueFrom, int valueTo) {
    int from = Json.afterSpace(bytes, valueFrom, valueTo);
    int to = Json.beforeSpace(bytes, from, valueTo);
    if (JsonScan.scan(bytes, from, to, MAX_VALUE_DEPTH) == Finding.NOT_JSON) {
      return null;
    }
    // Only null begins with an "n".
    ByteBuffer value = bytes[from] == 'n' ? null : Ascii.slice(bytes, from, to);
    return new Event(null, key, value, List.of(), Event.NO_TIMESTAMP);
  }

  /** Reads every valid event, simple or not. */
  Event parseAny(byte[] bytes, int from, int to) throws InvalidJsonException {
    return parseObject(json, FIELDS, (_, _) -> false, bytes, from, to);
  }

  /** Reads those fields of a line that do not belong to its event. */
  @FunctionalInterface
  interface OtherFields {
    /**
     * Reads the field whose name the parser stands on, up to the last token of its value.
     *
     * @return false if the field is unknown here; the parser has not moved then
     */
    boolean take(String name, JsonParser parser) throws InvalidJsonException;
  }

  /** Reads an event that may have other fields, too. */
  static Event parseObject(
      LineJson json, KnownFields known, OtherFields others, byte[] bytes, int from, int to)
      throws InvalidJsonException {
    if (!Utf8.isValid(bytes, from, to)) {
      throw InvalidJsonException.body("The line is not valid UTF-8.");
    }
    try (JsonParser parser = json.parser(bytes, from, to)) {
      EventParser event = new EventParser(known, parser, bytes, from, to);
      if (parser.nextToken() != JsonToken.START_OBJECT) {
        throw InvalidJsonException.body("Every event must be a JSON object.");
      }
      while (parser.nextToken() == JsonToken.PROPERTY_NAME) {
        String name = parser.currentName();
        if (!others.take(name, parser)) {
          event.field(name);
        }
      }
      if (parser.nextToken() != null) {
        throw InvalidJsonException.body("Nothing may follow an event's JSON object.");
      }
      return event.end();
    } catch (JacksonException | IllegalStateException e) {
      throw new InvalidJsonException(Json.refusal("line", e));
    }
  }
}
