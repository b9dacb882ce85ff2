package io.ottla.http.json;

import io.ottla.http.json.JsonScan.Finding;
import io.ottla.service.search.ValuePredicate;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;

/**
 * The condition that a value is JSON in which a pointer leads to something, or to a certain value.
 * Immutable.
 */
public final class PointedValue implements ValuePredicate {
  private final KeyPointer pointer;
  private final Optional<String> expected;
  private final byte[] expectedUtf8;

  /**
   * @param expected the text of a string, or another value as JSON; empty if any value will do
   */
  public PointedValue(KeyPointer pointer, Optional<String> expected) {
    this.pointer = pointer;
    this.expected = expected;
    this.expectedUtf8 = expected.orElse("").getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public boolean matches(byte[] bytes, int from, int to) {
    if (Json.oneValue(bytes, from, to) == Finding.NOT_JSON) {
      return false;
    }
    int at = pointer.find(bytes, from);
    if (at < 0 || expected.isEmpty()) {
      return at >= 0;
    }
    int end = KeyPointer.afterValue(bytes, at, to);
    return switch (bytes[at]) {
      case '"' -> isExpectedString(bytes, at, end);
      case '{', '[' ->
          Arrays.equals(
              withoutSpace(bytes, at, end), withoutSpace(expectedUtf8, 0, expectedUtf8.length));
      default -> Arrays.equals(bytes, at, end, expectedUtf8, 0, expectedUtf8.length);
    };
  }

  private boolean isExpectedString(byte[] bytes, int from, int to) {
    for (int i = from + 1; i < to - 1; i++) {
      if (bytes[i] == '\\') {
        return Json.string(bytes, from, to).equals(expected.orElseThrow());
      }
    }
    return Arrays.equals(bytes, from + 1, to - 1, expectedUtf8, 0, expectedUtf8.length);
  }

  /** Returns the text without the space between its tokens. It need not be valid JSON. */
  private static byte[] withoutSpace(byte[] json, int from, int to) {
    byte[] out = new byte[to - from];
    int length = 0;
    boolean inString = false;
    for (int i = from; i < to; i++) {
      byte b = json[i];
      if (!inString && Json.isSpace(b)) {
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
