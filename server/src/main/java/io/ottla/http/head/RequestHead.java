package io.ottla.http.head;

import io.helidon.http.Headers;
import io.ottla.http.body.FramedBody;

/**
 * A request without its body. Immutable.
 *
 * @param isHttp10 whether its sender knows HTTP/1.0 only: no chunks, and no answers before the
 *     final one
 * @param host the host and port that the request is meant for; empty if an HTTP/1.0 client names
 *     none
 * @param persists whether the connection may have another request after this one
 * @param bodyBytes the size of its body; {@link FramedBody#CHUNKED} if it comes in chunks
 */
public record RequestHead(
    String method,
    RequestTarget target,
    boolean isHttp10,
    Headers headers,
    String host,
    boolean persists,
    long bodyBytes) {

  public boolean isHead() {
    return method.equals("HEAD");
  }
}
