package io.ottla.platform.result;

import java.util.function.Function;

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
}
