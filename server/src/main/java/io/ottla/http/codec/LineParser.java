package io.ottla.http.codec;

import io.ottla.cluster.serving.append.Event;
import io.ottla.http.json.Json;
import io.ottla.platform.text.ByteOrderMark;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Converts a line or array element of an upload to an event. Implementations need not be
 * thread-safe.
 */
@FunctionalInterface
public interface LineParser {
  /**
   * Parses the event in {@code bytes[from, to)}. The event references the array without copying it.
   *
   * @param from the position of the first non-whitespace byte
   * @param to the position after the last non-whitespace byte
   * @return the event, or null if the line is valid but contains none
   */
  @Nullable Event parse(byte[] bytes, int from, int to);

  /**
   * Returns the position of the first non-whitespace byte in {@code bytes[from, to)}, or {@code to}
   * if the line is blank. Skips a byte order mark, which concatenated files have on later lines
   * too.
   */
  static int trimStart(byte[] bytes, int from, int to) {
    return Json.skipWhitespace(bytes, from + ByteOrderMark.length(bytes, from, to), to);
  }

  /** Returns the position after the last non-whitespace byte in {@code bytes[from, to)}. */
  static int trimEnd(byte[] bytes, int from, int to) {
    return Json.skipTrailingWhitespace(bytes, from, to);
  }

  /** Returns a parser that applies {@code transform} to each parsed event, which may reject it. */
  default LineParser andThen(UnaryOperator<Event> transform) {
    return (bytes, from, to) -> {
      Event event = parse(bytes, from, to);
      return event == null ? null : transform.apply(event);
    };
  }
}
