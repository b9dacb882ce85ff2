package io.ottla.http.routing;

import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.response.Reply;

/** Answers the requests of one route and reads their bodies itself, as they arrive. Thread-safe. */
@FunctionalInterface
public interface StreamingRequestHandler {
  /** Answers one request. The body of {@code request} itself is empty. */
  Reply handle(Request request, StreamingRequestBody body)
      throws InvalidJsonException, ProblemException, InterruptedException;
}
