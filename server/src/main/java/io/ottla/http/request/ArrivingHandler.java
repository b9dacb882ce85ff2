package io.ottla.http.request;

import io.ottla.http.body.ArrivingBody;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.reply.Reply;

/** Answers the requests of one route and reads their bodies itself, as they arrive. Thread-safe. */
@FunctionalInterface
public interface ArrivingHandler {
  /** Answers one request. The body of {@code request} itself is empty. */
  Reply handle(Request request, ArrivingBody body)
      throws InvalidJsonException, ProblemException, InterruptedException;
}
