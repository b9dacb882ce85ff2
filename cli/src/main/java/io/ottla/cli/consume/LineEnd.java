package io.ottla.cli.consume;

import io.ottla.client.Header;
import io.ottla.client.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The terminator of an input line of {@code produce}. It is not part of the event's value. A
 * non-default terminator is recorded in a header so that {@code consume} can reproduce it.
 */
public enum LineEnd {
  /** A line feed, or the custom delimiter if one was specified. */
  DEFAULT,
  /** A carriage return and a line feed. */
  CRLF,
  /** No terminator: the input ended directly after the value. */
  NONE;

  private static final String HEADER = "ottla-line-end";

  /** Returns the header that records this terminator, or null for the default. */
  public @Nullable Header header() {
    return switch (this) {
      case DEFAULT -> null;
      case CRLF -> Header.of(HEADER, "crlf");
      case NONE -> Header.of(HEADER, "none");
    };
  }

  static LineEnd of(ConsumerRecord event) {
    for (Header header : event.headers()) {
      if (header.name().equals(HEADER)) {
        return "crlf".equals(header.text()) ? CRLF : NONE;
      }
    }
    return DEFAULT;
  }
}
