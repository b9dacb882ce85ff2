package io.ottla.http.routing;

import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.ServiceException;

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
}
