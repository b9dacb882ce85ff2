package io.ottla.service.search;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The criteria of a search. An event matches if it satisfies every criterion that is present.
 * Immutable.
 *
 * @param key the exact key, as it is stored or as a decoded string; a zero-length key does not
 *     match a null key
 * @param text bytes that the value must contain; a null value never matches
 * @param isLoose whether {@code text} disregards case and ASCII white space
 * @param header a header that the event must have, as {@code name} or {@code name:value}
 * @param sinceMs the minimum timestamp, inclusive, in milliseconds since the epoch
 * @param untilMs the maximum timestamp, inclusive, in milliseconds since the epoch
 */
public record EventFilter(
    Optional<ByteBuffer> key,
    Optional<ByteBuffer> text,
    boolean isLoose,
    Optional<String> header,
    OptionalLong sinceMs,
    OptionalLong untilMs) {
  /** The filter that matches every event. */
  public static final EventFilter NONE =
      new EventFilter(
          Optional.empty(),
          Optional.empty(),
          /* isLoose= */ false,
          Optional.empty(),
          OptionalLong.empty(),
          OptionalLong.empty());
}
