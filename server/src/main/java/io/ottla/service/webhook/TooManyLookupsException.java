package io.ottla.service.webhook;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;

/**
 * Thrown instead of a DNS lookup if its owner has too many unfinished ones. It is not an {@link
 * java.io.IOException}, because it says nothing about the endpoint.
 */
final class TooManyLookupsException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private static final String DETAIL =
      "too many DNS lookups for this owner's webhooks are unfinished; retry the request";

  TooManyLookupsException() {
    super(DETAIL);
  }

  ServiceError toError() {
    return ServiceError.of(ErrorCode.OVERLOADED, DETAIL);
  }
}
