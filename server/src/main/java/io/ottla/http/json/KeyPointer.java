package io.ottla.http.json;

import io.ottla.platform.result.ServiceError;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonPointer;

/**
 * The place of a key within JSON values, given as a JSON pointer (RFC 6901). It is only followed in
 * text that is known to be valid. If a value gives a member twice, the first counts. Immutable.
 *
 * <p>The JSON library reads the pointer, but does not follow it, as every line of an upload may
 * have a key. A line's key is found here in 0.03 to 0.07 µs. The library's parser takes 0.6 to 0.7
 * µs, or 0.2 to 0.3 µs with a table that keeps the names of all lines.
 */
public final class KeyPointer {
  private static final int NOWHERE = -1;

  /** An escape that RFC 6901 does not have, and the library takes as it is written. */
  private static final Pattern UNKNOWN_ESCAPE = Pattern.compile("~(?![01])");

  private final String text;
  private final List<PathStep> steps;

  /**
   * One step of the path.
   *
   * @param index the index in an array; {@link #NOWHERE} if the name is not an index
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record PathStep(String name, byte[] utf8, int index) {}

  private KeyPointer(String text, List<PathStep> steps) {
    this.text = text;
    this.steps = steps;
  }

  /**
   * Reads a pointer, such as {@code /user/id}. An empty pointer leads to the whole value.
   *
   * @param field the name of the field that holds the pointer, for the refusal
   */
  public static KeyPointer parse(String field, String text) throws InvalidJsonException {
    if (UNKNOWN_ESCAPE.matcher(text).find()) {
      throw invalid(field);
    }
    List<PathStep> steps = new ArrayList<>();
    try {
      for (JsonPointer rest = JsonPointer.compile(text); !rest.matches(); rest = rest.tail()) {
        String name = rest.getMatchingProperty();
        steps.add(
            new PathStep(name, name.getBytes(StandardCharsets.UTF_8), rest.getMatchingIndex()));
      }
    } catch (IllegalArgumentException e) {
      throw invalid(field);
    }
    return new KeyPointer(text, List.copyOf(steps));
  }

  private static InvalidJsonException invalid(String field) {
    return InvalidJsonException.field(
        field, "\"" + field + "\" must be a JSON pointer, such as /user/id.");
  }

  /**
   * Returns the text to which this pointer leads in the valid JSON value {@code bytes[from, to)}.
   * This is the text of a string, or a number as it is written.
   *
   * @param orNull whether to return null if there is neither a string nor a number; else that is
   *     refused
   */
  public @Nullable ByteBuffer textIn(byte[] bytes, int from, int to, boolean orNull)
      throws InvalidJsonException {
    int at = find(bytes, from);
    if (at == NOWHERE) {
      if (orNull) {
        return null;
      }
      throw InvalidJsonException.field(
          "key",
          "There is nothing at "
              + ServiceError.abbreviate(text)
              + " in this value; with key_missing=null it has no key then.");
    }
    byte first = bytes[at];
    if (first == '"') {
      int end = afterString(bytes, at);
      for (int i = at + 1; i < end - 1; i++) {
        if (bytes[i] == '\\') {
          return unescaped(bytes, at, end);
        }
      }
      return Ascii.slice(bytes, at + 1, end - 1);
    }
    if (first == '-' || (first >= '0' && first <= '9')) {
      return Ascii.slice(bytes, at, afterScalar(bytes, at, to));
    }
    if (orNull) {
      return null;
    }
    throw InvalidJsonException.field(
        "key",
        "What stands at "
            + ServiceError.abbreviate(text)
            + " in this value is neither a string nor a number; with key_missing=null it has"
            + " no key then.");
  }

  private static ByteBuffer unescaped(byte[] bytes, int from, int to) throws InvalidJsonException {
    return ByteBuffer.wrap(Utf8.bytes(Json.string(bytes, from, to), "key"));
  }

  /**
   * Returns the position of what this pointer leads to in the valid JSON value that begins at
   * {@code from}; -1 if there is nothing.
   */
  int find(byte[] bytes, int from) {
    int at = from;
    for (int i = 0; i < steps.size() && at != NOWHERE; i++) {
      at =
          switch (bytes[at]) {
            case '{' -> member(bytes, at, steps.get(i));
            case '[' -> element(bytes, at, steps.get(i).index());
            default -> NOWHERE;
          };
    }
    return at;
  }

  /**
   * Returns the position of the member's value in the object; {@link #NOWHERE} if there is none.
   */
  private static int member(byte[] bytes, int from, PathStep step) {
    int at = Json.afterSpace(bytes, from + 1, bytes.length);
    while (bytes[at] != '}') {
      int nameFrom = at + 1;
      int nameTo = afterString(bytes, at) - 1;
      at = Json.afterSpace(bytes, nameTo + 1, bytes.length);
      at = Json.afterSpace(bytes, at + 1, bytes.length);
      if (isName(bytes, nameFrom, nameTo, step)) {
        return at;
      }
      at = nextOf(bytes, afterValue(bytes, at));
    }
    return NOWHERE;
  }

  /**
   * Returns the position of the array's element with that index; {@link #NOWHERE} if there is none.
   */
  private static int element(byte[] bytes, int from, int index) {
    int at = Json.afterSpace(bytes, from + 1, bytes.length);
    for (int i = 0; index != NOWHERE && bytes[at] != ']'; i++) {
      if (i == index) {
        return at;
      }
      at = nextOf(bytes, afterValue(bytes, at));
    }
    return NOWHERE;
  }

  /** Returns the position of the next member or element, or of the closing bracket. */
  private static int nextOf(byte[] bytes, int afterValue) {
    int at = Json.afterSpace(bytes, afterValue, bytes.length);
    return bytes[at] == ',' ? Json.afterSpace(bytes, at + 1, bytes.length) : at;
  }

  private static boolean isName(byte[] bytes, int from, int to, PathStep step) {
    byte[] utf8 = step.utf8();
    if (to - from == utf8.length && Ascii.startsWith(bytes, from, to, utf8)) {
      // JSON escapes every backslash in a name, so these bytes are another name.
      return step.name().indexOf('\\') < 0;
    }
    if (to - from <= utf8.length) {
      return false; // escapes only make a name longer
    }
    for (int i = from; i < to; i++) {
      if (bytes[i] == '\\') {
        return Json.string(bytes, from - 1, to + 1).equals(step.name());
      }
    }
    return false;
  }

  private static int afterValue(byte[] bytes, int from) {
    return afterValue(bytes, from, bytes.length);
  }

  /**
   * Returns the position behind the value at {@code from}, which is part of one before {@code to}.
   */
  static int afterValue(byte[] bytes, int from, int to) {
    return switch (bytes[from]) {
      case '"' -> afterString(bytes, from);
      case '{', '[' -> afterNested(bytes, from);
      default -> afterScalar(bytes, from, to);
    };
  }

  static int afterString(byte[] bytes, int from) {
    int at = from + 1;
    while (bytes[at] != '"') {
      at += bytes[at] == '\\' ? 2 : 1;
    }
    return at + 1;
  }

  private static int afterNested(byte[] bytes, int from) {
    int depth = 0;
    int at = from;
    do {
      switch (bytes[at]) {
        case '"' -> at = afterString(bytes, at) - 1;
        case '{', '[' -> depth++;
        case '}', ']' -> depth--;
        default -> {
          // any other byte between the brackets
        }
      }
      at++;
    } while (depth > 0);
    return at;
  }

  /** Returns the position behind a number or a literal. */
  private static int afterScalar(byte[] bytes, int from, int to) {
    int at = from;
    while (at < to && bytes[at] > ' ' && bytes[at] != ',' && bytes[at] != '}' && bytes[at] != ']') {
      at++;
    }
    return at;
  }
}
