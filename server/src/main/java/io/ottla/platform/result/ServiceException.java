package io.ottla.platform.result;

/**
 * Rejects a request, like Kafka's {@code ApiException}. The request had no effects other than those
 * that the error reports. Each protocol translates it into a response. It is not a bug, so it has
 * no stack trace and is not logged. Immutable.
 */
public final class ServiceException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient ServiceError error;

  /** Creates a rejection without attributes. For others, see {@link ServiceError#exception}. */
  public ServiceException(ErrorCode code, String detail) {
    this(ServiceError.of(code, detail));
  }

  ServiceException(ServiceError error) {
    super(error.detail(), null, /* enableSuppression= */ false, /* writableStackTrace= */ false);
    this.error = error;
  }

  /** Returns the rejection of an invalid value in the given request field. */
  public static ServiceException invalid(String field, String detail) {
    return ServiceError.invalid(field, detail).exception();
  }

  public ServiceError error() {
    return error;
  }

  public ErrorCode code() {
    return error.code();
  }
}
