package io.ottla.http.json;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;

/**
 * Signals that a request cannot be read. The refusal names the field and the reason. Carries no
 * stack trace.
 */
public final class InvalidJsonException extends Exception {
  private static final long serialVersionUID = 1L;

  private final transient ServiceError refusal;

  /** Creates an exception with this refusal. */
  public InvalidJsonException(ServiceError refusal) {
    super(refusal.detail(), null, false, false);
    this.refusal = refusal;
  }

  /** Returns the exception for a bad field. */
  public static InvalidJsonException field(String field, String detail) {
    return new InvalidJsonException(ServiceError.invalid(field, detail));
  }

  /** Returns the exception for a field that is given a second time. */
  public static InvalidJsonException twice(String field) {
    return field(field, "\"" + field + "\" is given twice.");
  }

  /** Returns the exception for a body that is not JSON, or not the JSON that is expected. */
  public static InvalidJsonException body(String detail) {
    return new InvalidJsonException(ServiceError.of(ErrorCode.INVALID_REQUEST, detail));
  }

  /** The refusal, which says what is wrong. */
  public ServiceError refusal() {
    return refusal;
  }
}
