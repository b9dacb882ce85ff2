package io.ottla.http.routing;

import io.ottla.http.wire.body.StreamingRequestBody;
import io.ottla.http.wire.response.Reply;

/**
 * A route handler that reads the request body as it arrives. Implementations must be thread-safe.
 */
@FunctionalInterface
public interface StreamingRequestHandler {
  /**
   * Handles a request. The content must be read from {@code body}; {@link Request#body} is empty.
   */
  Reply handle(Request request, StreamingRequestBody body) throws InterruptedException;
}
