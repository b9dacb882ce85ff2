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

  /** A call that returns nothing or throws {@link ServiceException}. */
  @FunctionalInterface
  interface VoidCall<E extends Exception> {
    void call() throws E;
  }

  /** Adapts a call for code that still chains results. To be removed with its last caller. */
  static <E extends Exception> ServiceResult<Done> ofVoid(VoidCall<E> call) throws E {
    return ServiceResult.<Done, E>of(
        () -> {
          call.call();
          return Done.DONE;
        });
  }

  /** Adapts a check for code that still chains errors. To be removed with its last caller. */
  static <E extends Exception> Optional<ServiceError> errorOf(VoidCall<E> check) throws E {
    return ofVoid(check) instanceof Rejected<Done>(ServiceError error)
        ? Optional.of(error)
        : Optional.empty();
  }

  /** Adapts a chain of errors for code that throws. To be removed with its last caller. */
  static void throwIfPresent(Optional<ServiceError> error) {
    if (error.isPresent()) {
      throw error.get().exception();
    }
  }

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
