package io.ottla.http.wire.connection;

import org.jspecify.annotations.Nullable;

/**
 * Ends a request without a complete response. With HTTP/1.x the connection is closed, and with
 * HTTP/2 the request's stream is reset.
 */
public final class CloseConnectionException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public CloseConnectionException(String message) {
    this(message, null);
  }

  public CloseConnectionException(String message, @Nullable Throwable cause) {
    super(message, cause, false, false);
  }
}
