package io.ottla.http.routing;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;

/**
 * Answers the requests of one route: reads a request, calls one use case and writes its result.
 * Thread-safe.
 */
@FunctionalInterface
public interface RequestHandler {
  /** Answers one request. */
  Reply handle(Request request) throws InvalidJsonException, ProblemException, InterruptedException;

  /** Returns the value of a use case's answer. A refusal becomes the answer to the request. */
  static <T> T orProblem(ServiceResult<T> answer) throws ProblemException {
    return switch (answer) {
      case ServiceResult.Ok<T>(T value) -> value;
      case ServiceResult.Rejected<T>(ServiceError refusal) ->
          throw new ProblemException(Problem.of(refusal));
    };
  }
}
