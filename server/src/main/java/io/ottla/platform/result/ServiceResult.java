package io.ottla.platform.result;

import java.util.function.Function;

/** The answer of a use case: a value, or a refusal that the caller can handle. Immutable. */
public sealed interface ServiceResult<T> {
  /** The use case succeeded. */
  record Ok<T>(T value) implements ServiceResult<T> {}

  /** The use case was refused. It had no effects except those that the refusal names. */
  record Refused<T>(ServiceError refusal) implements ServiceResult<T> {}

  /** Returns an answer with a value. */
  static <T> ServiceResult<T> ok(T value) {
    return new Ok<>(value);
  }

  /** Returns an answer with a refusal without facts. */
  static <T> ServiceResult<T> refused(ErrorCode code, String detail) {
    return new Refused<>(ServiceError.of(code, detail));
  }

  /** Returns an answer with this refusal. */
  static <T> ServiceResult<T> refused(ServiceError refusal) {
    return new Refused<>(refusal);
  }

  /** Applies {@code next} to the value; a refusal is returned unchanged. */
  default <R> ServiceResult<R> then(Function<? super T, ServiceResult<R>> next) {
    return switch (this) {
      case Ok<T>(T value) -> next.apply(value);
      case Refused<T>(ServiceError refusal) -> new Refused<>(refusal);
    };
  }

  /** Transforms the value with a function that cannot fail. An error is returned unchanged. */
  default <R> ServiceResult<R> map(Function<? super T, R> mapper) {
    return then(value -> ok(mapper.apply(value)));
  }
}
