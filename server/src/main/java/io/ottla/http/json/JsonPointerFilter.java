package io.ottla.http.json;

import io.ottla.http.json.JsonScanner.ScanResult;
import io.ottla.service.search.ValuePredicate;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;

/**
 * A search filter that matches JSON values in which a pointer resolves, optionally to an expected
 * value. Immutable.
 */
public final class JsonPointerFilter implements ValuePredicate {
  private final KeyPointer pointer;
  private final Optional<String> expected;
  private final byte[] expectedUtf8;

  /**
   * Creates a filter.
   *
   * @param expected the content of a string, or the JSON text of any other value; empty to match
   *     any value
   */
  public JsonPointerFilter(KeyPointer pointer, Optional<String> expected) {
    this.pointer = pointer;
    this.expected = expected;
    this.expectedUtf8 = expected.orElse("").getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public boolean matches(byte[] bytes, int from, int to) {
    if (Json.scanEmbeddable(bytes, from, to) == ScanResult.NOT_JSON) {
      return false;
    }
    int position = pointer.find(bytes, from);
    if (position < 0 || expected.isEmpty()) {
      return position >= 0;
    }
    int end = KeyPointer.skipValue(bytes, position, to);
    return switch (bytes[position]) {
      case '"' -> isExpectedString(bytes, position, end);
      case '{', '[' ->
          Arrays.equals(
              stripWhitespace(bytes, position, end),
              stripWhitespace(expectedUtf8, 0, expectedUtf8.length));
      default -> Arrays.equals(bytes, position, end, expectedUtf8, 0, expectedUtf8.length);
    };
  }

  private boolean isExpectedString(byte[] bytes, int from, int to) {
    for (int i = from + 1; i < to - 1; i++) {
      if (bytes[i] == '\\') {
        return Json.decodeString(bytes, from, to).equals(expected.orElseThrow());
      }
    }
    return Arrays.equals(bytes, from + 1, to - 1, expectedUtf8, 0, expectedUtf8.length);
  }

  /** Removes whitespace outside of strings. The input need not be valid JSON. */
  private static byte[] stripWhitespace(byte[] json, int from, int to) {
    byte[] out = new byte[to - from];
    int length = 0;
    boolean inString = false;
    for (int i = from; i < to; i++) {
      byte b = json[i];
      if (!inString && Json.isWhitespace(b)) {
        continue;
      }
      out[length++] = b;
      if (inString && b == '\\' && i + 1 < to) {
        out[length++] = json[++i];
      } else if (b == '"') {
        inString = !inString;
      }
    }
    return Arrays.copyOf(out, length);
  }
}
