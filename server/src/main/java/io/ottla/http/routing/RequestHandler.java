package io.ottla.http.routing;

import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;

/**
 * Handles the requests of one route: parses the request, calls a service and builds the response.
 * Implementations must be thread-safe.
 */
@FunctionalInterface
public interface RequestHandler {
  /**
   * Handles a request whose body has been read completely. May block.
   *
   * @throws ServiceException to reject the request
   */
  Reply handle(Request request) throws InterruptedException;

  /**
   * Returns the value of a successful service result.
   *
   * @throws ServiceException if the result is an error
   */
  static <T> T orProblem(ServiceResult<T> result) {
    return switch (result) {
      case ServiceResult.Ok<T>(T value) -> value;
      case ServiceResult.Rejected<T>(ServiceError error) -> throw error.exception();
    };
  }
}
