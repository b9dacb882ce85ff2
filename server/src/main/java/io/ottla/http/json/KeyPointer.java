package io.ottla.http.json;

import io.ottla.platform.json.Ascii;
import io.ottla.platform.json.Utf8;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonPointer;

/**
 * A JSON pointer (RFC 6901) that locates a field, such as the key, within an event value. It must
 * only be evaluated on valid JSON. If an object has duplicate members, the first is used.
 * Immutable.
 *
 * <p>Jackson parses the pointer, but evaluation is hand-written because it runs for every line of
 * an upload. It takes 0.03 to 0.07 µs per line. Jackson's parser takes 0.6 to 0.7 µs, or 0.2 to 0.3
 * µs with a symbol table that retains the names from all lines.
 */
public final class KeyPointer {
  private static final int NOT_FOUND = -1;

  /** Matches escapes that RFC 6901 does not allow but Jackson accepts literally. */
  private static final Pattern INVALID_ESCAPE = Pattern.compile("~(?![01])");

  private final String text;
  private final List<PathStep> steps;

  /**
   * One segment of the pointer.
   *
   * @param index the array index, or {@link #NOT_FOUND} if the name is not a valid index
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record PathStep(String name, byte[] utf8, int index) {}

  private KeyPointer(String text, List<PathStep> steps) {
    this.text = text;
    this.steps = steps;
  }

  /**
   * Parses a pointer such as {@code /user/id}. The empty pointer refers to the entire value.
   *
   * @param field the name of the request field, for error messages
   */
  public static KeyPointer parse(String field, String text) {
    if (INVALID_ESCAPE.matcher(text).find()) {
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

  private static ServiceException invalid(String field) {
    return ServiceException.invalid(
        field, "\"" + field + "\" must be a JSON pointer, such as /user/id.");
  }

  /**
   * Extracts the key from the valid JSON value {@code bytes[from, to)}. The key is the UTF-8
   * content of a string, or a number as written.
   *
   * @param keyOptional whether to return null instead of throwing if the pointer does not resolve
   *     to a string or number
   */
  public @Nullable ByteBuffer extractKey(byte[] bytes, int from, int to, boolean keyOptional) {
    int position = find(bytes, from, 0);
    if (position == NOT_FOUND) {
      if (keyOptional) {
        return null;
      }
      throw ServiceException.invalid(
          "key",
          "No key found at "
              + ServiceError.abbreviate(text)
              + " in this value. Use key_missing=null to publish it without a key.");
    }
    byte first = bytes[position];
    if (first == '"') {
      int end = skipString(bytes, position);
      for (int i = position + 1; i < end - 1; i++) {
        if (bytes[i] == '\\') {
          return unescape(bytes, position, end);
        }
      }
      return Ascii.slice(bytes, position + 1, end - 1);
    }
    if (first == '-' || (first >= '0' && first <= '9')) {
      return Ascii.slice(bytes, position, skipScalar(bytes, position, to));
    }
    if (keyOptional) {
      return null;
    }
    throw ServiceException.invalid(
        "key",
        "The key at "
            + ServiceError.abbreviate(text)
            + " is neither a string nor a number. Use key_missing=null to publish the value"
            + " without a key.");
  }

  /**
   * Returns the range of {@code bytes} that has the referenced JSON, or null if the valid JSON
   * value {@code bytes[from, to)} has none.
   */
  public @Nullable ByteBuffer locate(byte[] bytes, int from, int to) {
    return rangeAt(bytes, find(bytes, from, 0), to);
  }

  /** Like {@link #locate} for each pointer, but scans an object once. No pointer may be empty. */
  public static @Nullable ByteBuffer[] locateAll(
      List<KeyPointer> pointers, byte[] bytes, int from, int to) {
    @Nullable ByteBuffer[] found = new ByteBuffer[pointers.size()];
    int position = Json.skipWhitespace(bytes, from + 1, to);
    while (bytes[from] == '{' && bytes[position] != '}') {
      int nameTo = skipString(bytes, position);
      int valueFrom = Json.skipWhitespace(bytes, Json.skipWhitespace(bytes, nameTo, to) + 1, to);
      int valueTo = skipValue(bytes, valueFrom);
      boolean isEscaped = Ascii.indexOf(bytes, position, nameTo, (byte) '\\') < nameTo;
      for (int i = 0; i < found.length; i++) {
        PathStep step = pointers.get(i).steps.getFirst();
        if ((isEscaped || step.utf8().length == nameTo - position - 2)
            && found[i] == null
            && nameMatches(bytes, position + 1, nameTo - 1, step)) {
          found[i] = Ascii.slice(bytes, valueFrom, valueTo);
        }
      }
      position = skipSeparator(bytes, valueTo);
    }
    for (int i = 0; i < found.length; i++) {
      KeyPointer pointer = pointers.get(i);
      ByteBuffer member = found[i];
      if (bytes[from] == '[') {
        found[i] = pointer.locate(bytes, from, to);
      } else if (member != null && pointer.steps.size() > 1) {
        found[i] = rangeAt(bytes, pointer.find(bytes, member.position(), 1), to);
      }
    }
    return found;
  }

  private static @Nullable ByteBuffer rangeAt(byte[] bytes, int position, int to) {
    return position == NOT_FOUND
        ? null
        : Ascii.slice(bytes, position, Math.min(to, skipValue(bytes, position)));
  }

  /** Returns the content of a string that {@link #locate} has found, or other JSON as written. */
  @SuppressWarnings("ByteBufferBackingArray") // it wraps the whole array
  public static String textOf(ByteBuffer json) {
    int quotes = json.get(json.position()) == '"' ? 1 : 0;
    String text =
        new String(
            json.array(),
            json.position() + quotes,
            json.remaining() - 2 * quotes,
            StandardCharsets.UTF_8);
    return quotes == 0 || text.indexOf('\\') < 0
        ? text
        : Json.decodeString(json.array(), json.position(), json.limit());
  }

  private static ByteBuffer unescape(byte[] bytes, int from, int to) {
    return ByteBuffer.wrap(Utf8.encode(Json.decodeString(bytes, from, to), "key"));
  }

  /**
   * Resolves the pointer, from one of its steps on, in the valid JSON value that starts at {@code
   * from}. Returns the position of the referenced value, or -1 if it does not exist.
   */
  private int find(byte[] bytes, int from, int firstStep) {
    int position = from;
    for (int i = firstStep; i < steps.size() && position != NOT_FOUND; i++) {
      position =
          switch (bytes[position]) {
            case '{' -> findMember(bytes, position, steps.get(i));
            case '[' -> findElement(bytes, position, steps.get(i).index());
            default -> NOT_FOUND;
          };
    }
    return position;
  }

  /** Returns the position of the named member's value, or {@link #NOT_FOUND}. */
  private static int findMember(byte[] bytes, int from, PathStep step) {
    int position = Json.skipWhitespace(bytes, from + 1, bytes.length);
    while (bytes[position] != '}') {
      int nameFrom = position + 1;
      int nameTo = skipString(bytes, position) - 1;
      position = Json.skipWhitespace(bytes, nameTo + 1, bytes.length);
      position = Json.skipWhitespace(bytes, position + 1, bytes.length);
      if (nameMatches(bytes, nameFrom, nameTo, step)) {
        return position;
      }
      position = skipSeparator(bytes, skipValue(bytes, position));
    }
    return NOT_FOUND;
  }

  /** Returns the position of the array element at {@code index}, or {@link #NOT_FOUND}. */
  private static int findElement(byte[] bytes, int from, int index) {
    int position = Json.skipWhitespace(bytes, from + 1, bytes.length);
    for (int i = 0; index != NOT_FOUND && bytes[position] != ']'; i++) {
      if (i == index) {
        return position;
      }
      position = skipSeparator(bytes, skipValue(bytes, position));
    }
    return NOT_FOUND;
  }

  /** Returns the position of the next member or element, or of the closing bracket. */
  private static int skipSeparator(byte[] bytes, int valueEnd) {
    int position = Json.skipWhitespace(bytes, valueEnd, bytes.length);
    return bytes[position] == ','
        ? Json.skipWhitespace(bytes, position + 1, bytes.length)
        : position;
  }

  private static boolean nameMatches(byte[] bytes, int from, int to, PathStep step) {
    byte[] utf8 = step.utf8();
    if (to - from == utf8.length && Ascii.startsWith(bytes, from, to, utf8)) {
      // A backslash in the raw bytes starts an escape, so they would decode to a different name.
      return step.name().indexOf('\\') < 0;
    }
    if (to - from <= utf8.length) {
      return false; // escapes only make a name longer
    }
    for (int i = from; i < to; i++) {
      if (bytes[i] == '\\') {
        return Json.decodeString(bytes, from - 1, to + 1).equals(step.name());
      }
    }
    return false;
  }

  /** Returns the position after the value that starts at {@code from}, within valid JSON. */
  private static int skipValue(byte[] bytes, int from) {
    return switch (bytes[from]) {
      case '"' -> skipString(bytes, from);
      case '{', '[' -> skipContainer(bytes, from);
      default -> skipScalar(bytes, from, bytes.length);
    };
  }

  static int skipString(byte[] bytes, int from) {
    int position = from + 1;
    while (bytes[position] != '"') {
      position += bytes[position] == '\\' ? 2 : 1;
    }
    return position + 1;
  }

  private static int skipContainer(byte[] bytes, int from) {
    int depth = 0;
    int position = from;
    do {
      switch (bytes[position]) {
        case '"' -> position = skipString(bytes, position) - 1;
        case '{', '[' -> depth++;
        case '}', ']' -> depth--;
        default -> {
          // Other bytes do not affect the depth.
        }
      }
      position++;
    } while (depth > 0);
    return position;
  }

  /** Returns the position after a number or literal. */
  private static int skipScalar(byte[] bytes, int from, int to) {
    int position = from;
    while (position < to
        && bytes[position] > ' '
        && bytes[position] != ','
        && bytes[position] != '}'
        && bytes[position] != ']') {
      position++;
    }
    return position;
  }

  @Override
  public String toString() {
    return ServiceError.abbreviate(text);
  }
}
