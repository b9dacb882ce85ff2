package io.ottla.http.json;

import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;

/** Thrown if a request is malformed or has an invalid field. Has no stack trace. */
public final class InvalidJsonException extends Exception {
  private static final long serialVersionUID = 1L;

  private final transient ServiceError error;

  /** Creates an exception that reports the given error to the client. */
  public InvalidJsonException(ServiceError error) {
    super(error.detail(), null, false, false);
    this.error = error;
  }

  /** Returns an exception for an invalid field. */
  public static InvalidJsonException field(String field, String detail) {
    return new InvalidJsonException(ServiceError.invalid(field, detail));
  }

  /** Returns an exception for a field that occurs more than once. */
  public static InvalidJsonException duplicateField(String field) {
    return field(field, "\"" + field + "\" is given twice.");
  }

  /** Returns an exception for a body that is not valid JSON or has the wrong structure. */
  public static InvalidJsonException body(String detail) {
    return new InvalidJsonException(ServiceError.of(ErrorCode.INVALID_REQUEST, detail));
  }

  /** Returns the error, with the reason and the affected field, if any. */
  public ServiceError error() {
    return error;
  }
}
