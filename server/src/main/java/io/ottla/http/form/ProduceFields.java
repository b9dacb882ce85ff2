package io.ottla.http.form;

import io.ottla.broker.append.Event;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The fields of the JSON body of {@code POST /events}, as the body gives them. One owner at a time.
 */
final class ProduceFields {
  /** The value of a number that was not given. */
  static final long NOT_SAID = -1;

  @Nullable String topic;
  @Nullable String cluster;
  @Nullable String results;
  long producerId = NOT_SAID;
  long sequence = NOT_SAID;
  long timeoutMs = NOT_SAID;

  /** The list of events; null if the body has no such list. */
  @Nullable List<Event> events;

  /** The event that is made of the fields outside of a list; null only if there is a list. */
  @Nullable Event single;

  /** The name of the first event field outside of a list. */
  @Nullable String firstOfSingle;
}
