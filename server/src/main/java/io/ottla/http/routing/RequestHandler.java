package io.ottla.http.routing;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceError;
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
   * @throws InvalidJsonException if the body or a parameter is invalid
   * @throws ProblemException to respond with any other error
   */
  Reply handle(Request request) throws InvalidJsonException, ProblemException, InterruptedException;

  /**
   * Returns the value of a successful service result.
   *
   * @throws ProblemException if the result is an error
   */
  static <T> T orProblem(ServiceResult<T> result) throws ProblemException {
    return switch (result) {
      case ServiceResult.Ok<T>(T value) -> value;
      case ServiceResult.Rejected<T>(ServiceError error) ->
          throw new ProblemException(Problem.of(error));
    };
  }
}
