package io.ottla.platform.result;

import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The result of a service call: either a value or an error that the caller can handle. Immutable.
 */
public sealed interface ServiceResult<T> {
  /** The call succeeded. */
  record Ok<T>(T value) implements ServiceResult<T> {}

  /** The call was rejected. It had no effects other than those that the error reports. */
  record Rejected<T>(ServiceError error) implements ServiceResult<T> {}

  /** Returns a successful result. */
  static <T> ServiceResult<T> ok(T value) {
    return new Ok<>(value);
  }

  /** Returns a rejection with the given error code and message. */
  static <T> ServiceResult<T> rejected(ErrorCode code, String detail) {
    return new Rejected<>(ServiceError.of(code, detail));
  }

  /** Returns a rejection with the given error. */
  static <T> ServiceResult<T> rejected(ServiceError error) {
    return new Rejected<>(error);
  }

  /**
   * Applies {@code next} to the value if the call succeeded, and otherwise propagates the error.
   */
  default <R> ServiceResult<R> then(Function<? super T, ServiceResult<R>> next) {
    return switch (this) {
      case Ok<T>(T value) -> next.apply(value);
      case Rejected<T>(ServiceError error) -> new Rejected<>(error);
    };
  }

  /** Transforms the value with a function that cannot fail. An error is returned unchanged. */
  default <R> ServiceResult<R> map(Function<? super T, R> mapper) {
    return then(value -> ok(mapper.apply(value)));
  }

  /** Transforms the error. A value is returned unchanged. */
  default ServiceResult<T> mapError(UnaryOperator<ServiceError> mapper) {
    return this instanceof Rejected<T>(ServiceError error) ? rejected(mapper.apply(error)) : this;
  }

  /** Returns the value, or empty after an error. For callers that can proceed without the value. */
  default Optional<T> toOptional() {
    return this instanceof Ok<T>(T value) ? Optional.of(value) : Optional.empty();
  }
}
