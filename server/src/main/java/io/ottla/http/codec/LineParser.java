package io.ottla.http.codec;

import io.ottla.cluster.append.Event;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.json.Json;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Makes an event of each line or element of an upload. Used by one thread at a time. */
@FunctionalInterface
public interface LineParser {
  /**
   * Returns the event in {@code bytes[from, to)}, which keeps pointing into them. Returns null if
   * the line is valid but holds no event.
   *
   * @param from the position of the line's first byte that is not space
   * @param to the position behind the last such byte
   */
  @Nullable Event parse(byte[] bytes, int from, int to) throws InvalidJsonException;

  /**
   * Returns the position of the first byte of {@code bytes[from, to)} that is not space; {@code to}
   * if the line is blank.
   *
   * @param first whether it is a body's first line, which may begin with a byte order mark
   */
  static int begin(byte[] bytes, int from, int to, boolean first) {
    int marked = first ? from + Json.afterByteOrderMark(bytes, from, to) : from;
    return Json.afterSpace(bytes, marked, to);
  }

  /** Returns the position behind the last byte of {@code bytes[from, to)} that is not space. */
  static int end(byte[] bytes, int from, int to) {
    return Json.beforeSpace(bytes, from, to);
  }

  /** Returns a parser that changes each event of this one. */
  default LineParser then(UnaryOperator<Event> change) {
    return (bytes, from, to) -> {
      Event event = parse(bytes, from, to);
      return event == null ? null : change.apply(event);
    };
  }
}
