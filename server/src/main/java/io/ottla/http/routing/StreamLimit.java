package io.ottla.http.routing;

import io.ottla.platform.result.ServiceException;

/** Lets a handler count its request against the server's limits on concurrent streams. */
@FunctionalInterface
public interface StreamLimit {
  /** No limit. */
  StreamLimit NONE = () -> {};

  /**
   * Counts the request as a stream until it completes. Must be called at most once, before the
   * stream is opened.
   *
   * @throws ServiceException with status 429 if a limit has been reached
   */
  void beginStream();
}
