package io.ottla.service.produce;

import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import java.util.List;
import java.util.Optional;

/**
 * The result of applying schemas to a list of events.
 *
 * @param events the events before the first rejected one, as they must be stored
 * @param error why the next event was rejected, or empty if none was
 */
public record ValidPrefix<T>(List<T> events, Optional<ServiceError> error) {
  /** Returns all events, or the error with the index of its event. */
  ServiceResult<List<T>> requireAll() {
    return error.isPresent()
        ? ServiceResult.rejected(error.get().atIndex(events.size()))
        : ServiceResult.ok(events);
  }
}
