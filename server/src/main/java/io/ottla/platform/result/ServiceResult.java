package io.ottla.platform.result;

import java.util.Optional;

/**
 * A value or a rejection, for outcomes that are data: one per partition or item, a cached one, or
 * that of a publish, whose caller must consider {@link ServiceError#mayBeAppended}. Any other call
 * throws {@link ServiceException}. Immutable.
 */
public sealed interface ServiceResult<T> {
  /** The call succeeded. */
  record Ok<T>(T value) implements ServiceResult<T> {}

  /** The call was rejected. It had no effects other than those that the error reports. */
  record Rejected<T>(ServiceError error) implements ServiceResult<T> {}

  /** A call that returns a value or throws {@link ServiceException}. */
  @FunctionalInterface
  interface Call<T, E extends Exception> {
    T call() throws E;
  }

  /** Makes the call, and returns its value or its rejection. Other exceptions propagate. */
  static <T, E extends Exception> ServiceResult<T> of(Call<T, E> call) throws E {
    try {
      return new Ok<>(call.call());
    } catch (ServiceException e) {
      return new Rejected<>(e.error());
    }
  }

  /** Returns the value, or throws the error as a {@link ServiceException}. */
  default T orThrow() {
    return switch (this) {
      case Ok<T>(T value) -> value;
      case Rejected<T>(ServiceError error) -> throw error.exception();
    };
  }

  /** Returns a successful result. */
  static <T> ServiceResult<T> ok(T value) {
    return new Ok<>(value);
  }

  /** Returns a rejection with the given error. */
  static <T> ServiceResult<T> rejected(ServiceError error) {
    return new Rejected<>(error);
  }

  /** Returns the value, or empty after an error. For callers that can proceed without the value. */
  default Optional<T> toOptional() {
    return this instanceof Ok<T>(T value) ? Optional.of(value) : Optional.empty();
  }
}
