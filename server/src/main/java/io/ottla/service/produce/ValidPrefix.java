package io.ottla.service.produce;

import io.ottla.platform.result.ServiceError;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;

/**
 * The result of applying schemas to a list of events.
 *
 * @param events the valid events before the first rejected one, as they must be stored
 * @param skipped the errors of the invalid events before it, by their index in the list
 * @param error why the next event was rejected, or empty if none was
 */
public record ValidPrefix<T>(
    List<T> events, SortedMap<Integer, ServiceError> skipped, Optional<ServiceError> error) {
  /** Creates a result without skipped events. */
  public ValidPrefix(List<T> events, Optional<ServiceError> error) {
    this(events, Collections.emptySortedMap(), error);
  }

  /** Returns the number of valid and skipped events, which is the index of the rejected one. */
  public int length() {
    return events.size() + skipped.size();
  }

  /** Returns all events, or throws the error with the index of its event. */
  List<T> requireAll() {
    if (error.isPresent()) {
      throw error.get().atIndex(length()).exception();
    }
    return events;
  }
}
