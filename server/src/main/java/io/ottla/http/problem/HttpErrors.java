package io.ottla.http.problem;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;

/** The errors that several parts of the HTTP layer report. */
public final class HttpErrors {
  /** A request is received or still running during shutdown. */
  public static final ServiceError STOPPING =
      ServiceError.of(ErrorCode.NOT_READY, "The server is stopping.");

  /** A request cannot reserve memory. */
  public static final ServiceError OVERLOADED =
      ServiceError.of(
          ErrorCode.OVERLOADED, "The server is overloaded: too many request bytes are in flight.");

  /** A request has failed with an unexpected exception, which is logged. */
  public static final ServiceError INTERNAL =
      ServiceError.of(
          ErrorCode.INTERNAL_ERROR, "Internal server error. See the server log for details.");

  private HttpErrors() {}
}
