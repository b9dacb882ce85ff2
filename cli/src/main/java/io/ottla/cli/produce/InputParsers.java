package io.ottla.cli.produce;

import io.ottla.cli.produce.InputParser.InvalidLineException;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Escapes;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonPointer;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

/** Factories for line parsers, which differ in how they extract the key. */
final class InputParsers {
  private InputParsers() {}

  /** Returns a parser that uses the entire line as the value, with a null key. */
  static InputParser withoutKey() {
    return line -> Event.of(null, line);
  }

  /**
   * Returns a parser that splits a line into key and value at the first occurrence of the
   * delimiter.
   */
  static InputParser withKeyDelimiter(String escapedDelimiter) {
    byte[] delimiter = Escapes.unescape(escapedDelimiter);
    if (delimiter.length == 0) {
      throw CommandFailure.usage("--key-delimiter must not be empty");
    }
    return line -> {
      int index = indexOf(line, delimiter);
      if (index < 0) {
        throw new InvalidLineException(
            "does not contain the key delimiter \"" + escapedDelimiter + "\"");
      }
      return Event.of(
          Arrays.copyOf(line, index),
          Arrays.copyOfRange(line, index + delimiter.length, line.length));
    };
  }

  /**
   * Returns a parser for JSON lines. The entire line is the value, and the key is the string or
   * number at the JSON Pointer (RFC 6901).
   */
  static InputParser withKeyPointer(String pointer) {
    JsonPointer compiled;
    try {
      compiled = JsonPointer.compile(pointer);
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage(
          "invalid JSON pointer: " + pointer + "; expected a path such as /user/id");
    }
    JsonFactory jsonFactory = new JsonFactory();
    return line -> {
      try (JsonParser parser =
          jsonFactory.createParser(ObjectReadContext.empty(), line, 0, line.length)) {
        if (parser.nextToken() == null) {
          throw new InvalidLineException("has no key at " + pointer);
        }
        return Event.of(findKey(parser, compiled, pointer), line);
      } catch (JacksonException e) {
        throw new InvalidLineException("is not valid JSON, so no key can be read at " + pointer);
      }
    };
  }

  /** Wraps a parser so that a value equal to the given text becomes a tombstone. */
  static InputParser withTombstones(InputParser delegate, String nullText) {
    byte[] nullBytes = nullText.getBytes(StandardCharsets.UTF_8);
    return line -> {
      Event event = delegate.parse(line);
      return Arrays.equals(event.value(), nullBytes) ? Event.of(event.key(), null) : event;
    };
  }

  /**
   * Resolves the pointer relative to the parser's current value, and returns the key found there.
   */
  private static byte[] findKey(JsonParser parser, JsonPointer pointer, String fullPointer)
      throws InvalidLineException {
    if (pointer.matches()) {
      if (parser.currentToken() == JsonToken.VALUE_STRING || parser.currentToken().isNumeric()) {
        return parser.getString().getBytes(StandardCharsets.UTF_8);
      }
      throw new InvalidLineException("has neither a string nor a number at " + fullPointer);
    }
    boolean isObject = parser.currentToken() == JsonToken.START_OBJECT;
    if (!isObject && parser.currentToken() != JsonToken.START_ARRAY) {
      throw new InvalidLineException("has no key at " + fullPointer);
    }
    for (int index = 0; ; index++) {
      JsonToken token = parser.nextToken();
      if (token == null || token == JsonToken.END_OBJECT || token == JsonToken.END_ARRAY) {
        throw new InvalidLineException("has no key at " + fullPointer);
      }
      boolean matches =
          isObject ? pointer.matchesProperty(parser.currentName()) : pointer.matchesElement(index);
      if (isObject) {
        parser.nextToken();
      }
      if (matches) {
        return findKey(parser, pointer.tail(), fullPointer);
      }
      parser.skipChildren();
    }
  }

  private static int indexOf(byte[] line, byte[] delimiter) {
    for (int index = 0; index <= line.length - delimiter.length; index++) {
      if (Arrays.equals(line, index, index + delimiter.length, delimiter, 0, delimiter.length)) {
        return index;
      }
    }
    return -1;
  }
}
