package io.ottla.service.search;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The events that a search looks for: those that meet every condition that is present. Immutable.
 *
 * @param key exactly this key; an empty key is a key
 * @param text the value contains these bytes; an event without a value never does
 * @param header the name of a header, or its name and value with a colon between them
 * @param value a condition for the value; an event without a value never meets it
 * @param sinceMs the earliest time of an event, inclusive, in milliseconds since the epoch
 * @param untilMs the latest time of an event, inclusive, in milliseconds since the epoch
 */
public record EventFilter(
    Optional<ByteBuffer> key,
    Optional<ByteBuffer> text,
    Optional<String> header,
    Optional<ValueTest> value,
    OptionalLong sinceMs,
    OptionalLong untilMs) {
  /** The filter that every event passes. */
  public static final EventFilter NONE =
      new EventFilter(
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          OptionalLong.empty(),
          OptionalLong.empty());
}
