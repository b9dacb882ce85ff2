package io.ottla.http.request;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;

/**
 * Answers the requests of one route: reads a request, calls one use case and writes its result.
 * Thread-safe.
 */
@FunctionalInterface
public interface RequestHandler {
  /** Answers one request. */
  Reply handle(Request request) throws InvalidJsonException, ProblemException, InterruptedException;

  /** Returns the value of a use case's answer. A refusal becomes the answer to the request. */
  static <T> T orProblem(Answer<T> answer) throws ProblemException {
    return switch (answer) {
      case Answer.Ok<T>(T value) -> value;
      case Answer.Refused<T>(Refusal refusal) -> throw new ProblemException(Problem.of(refusal));
    };
  }
}
