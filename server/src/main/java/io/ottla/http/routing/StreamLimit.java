package io.ottla.http.routing;

import io.ottla.http.problem.ProblemException;

/** The limit for streams, as the handler of one request sees it. */
@FunctionalInterface
public interface StreamLimit {
  /** No limit. */
  StreamLimit NONE = () -> {};

  /**
   * Counts the request as a stream until it is over. Called at most once, before the stream opens.
   *
   * @throws ProblemException if there are too many streams
   */
  void beginStream() throws ProblemException;
}
