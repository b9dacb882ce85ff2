package io.ottla.content.filter;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.platform.json.Ascii;
import io.ottla.platform.json.JsonScanner;
import io.ottla.platform.json.Utf8;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.io.NumberInput;

/**
 * Reads the projected fields of a JSON object from its bytes, and only validates the others. That
 * is several times faster than tokenizing them. Single-use.
 *
 * <p>Invariant: a result equals that of {@link ValueParser}, also in its size.
 */
final class FieldScanner {
  /** The levels of objects whose names {@link ValueParser} counts only once. */
  private static final int MAX_SCANNED_DEPTH = ValueParser.LEVELS_PER_COUNTED_COPY - 2;

  /** The length up to which an integer fits a long. */
  private static final int MAX_NUMBER_BYTES = 18;

  private final byte[] bytes;
  private final JsonScanner scanner;
  private int position;
  private int elements;
  private long chars;

  private FieldScanner(byte[] bytes) {
    this.bytes = bytes;
    this.scanner = new JsonScanner(bytes, bytes.length, JsonScanner.MAX_DEPTH);
  }

  /**
   * Returns null if the document needs the parser: it is no valid object, has an escape in a name,
   * or its projected parts are too large.
   */
  static @Nullable SizedValue scan(byte[] bytes, Projection projection) {
    var fields = new FieldScanner(bytes);
    Object value =
        !projection.isEntire() && fields.peek() == '{' ? fields.readValue(projection, 0) : null;
    return value != null
            && fields.peek() == 0
            && fields.position == bytes.length
            && Utf8.isValid(bytes, 0, bytes.length)
        ? new SizedValue(value, fields.elements, fields.chars)
        : null;
  }

  private @Nullable Object readValue(Projection projection, int depth) {
    if (peek() == '{' && !projection.isEntire() && depth < MAX_SCANNED_DEPTH) {
      return readObject(projection, depth + 1);
    }
    int from = position;
    if (!skipValue(depth)) {
      return null;
    }
    Object scalar = plainScalar(from, position);
    if (scalar != null) {
      elements++;
      chars += scalar instanceof String text ? text.length() : 0;
      return scalar;
    }
    SizedValue part =
        ValueParser.parsePart(text(from, position), projection, depth, elements).orElse(null);
    if (part == null) {
      return null;
    }
    elements = part.elements();
    chars += part.chars();
    return part.value();
  }

  private @Nullable Map<String, Object> readObject(Projection projection, int depth) {
    Map<String, Object> fields = new HashMap<>(4);
    elements++;
    position++;
    if (skip('}')) {
      return fields;
    }
    do {
      int nameFrom = peek() == '"' ? position + 1 : -1;
      int nameTo = nameFrom >= 0 && skipValue(depth) ? position - 1 : -1;
      if (nameTo < 0 || hasEscape(nameFrom, nameTo) || !skip(':')) {
        return null;
      }
      String name = projection.mayUse(bytes, nameFrom, nameTo) ? text(nameFrom, nameTo) : null;
      Projection field = name == null ? null : projection.field(name);
      if (name != null && field != null) {
        Object value = readValue(field, depth);
        if (value == null || elements > ValueParser.MAX_ELEMENTS) {
          return null;
        }
        chars += name.length();
        fields.put(name, value);
      } else if (peek() == 0 || !skipValue(depth)) {
        return null;
      }
    } while (skip(','));
    return skip('}') ? fields : null;
  }

  /** Converts a string without escapes, a short number or a boolean. Returns null for the rest. */
  private @Nullable Object plainScalar(int from, int to) {
    return switch (bytes[from]) {
      case '"' -> hasEscape(from, to) ? null : text(from + 1, to - 1);
      case 't', 'f' -> bytes[from] == 't';
      case '{', '[', 'n' -> null;
      default -> to - from > MAX_NUMBER_BYTES ? null : number(text(from, to));
    };
  }

  private static Object number(String text) {
    if (text.indexOf('.') < 0 && text.indexOf('e') < 0 && text.indexOf('E') < 0) {
      return Long.parseLong(text);
    }
    return NumberInput.parseDouble(text, /* useFastParser= */ true);
  }

  private boolean skipValue(int depth) {
    position = scanner.findValueEnd(position, JsonScanner.MAX_DEPTH - depth);
    return position >= 0;
  }

  private boolean skip(char token) {
    boolean isNext = peek() == token;
    position += isNext ? 1 : 0;
    return isNext;
  }

  /** Skips white space, and returns the next byte, or 0 at the end. */
  private byte peek() {
    while (position < bytes.length && Ascii.isWhitespace(bytes[position])) {
      position++;
    }
    return position < bytes.length ? bytes[position] : 0;
  }

  private boolean hasEscape(int from, int to) {
    return Ascii.indexOf(bytes, from, to, (byte) '\\') < to;
  }

  private String text(int from, int to) {
    return new String(bytes, from, to - from, UTF_8);
  }
}
