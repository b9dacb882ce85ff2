package io.ottla.broker.answer;

import java.util.function.Function;

/** The answer of a use case: a value, or a refusal that the caller can handle. Immutable. */
public sealed interface Answer<T> {
  /** The use case succeeded. */
  record Ok<T>(T value) implements Answer<T> {}

  /** The use case was refused. It had no effects except those that the refusal names. */
  record Refused<T>(Refusal refusal) implements Answer<T> {}

  /** Returns an answer with a value. */
  static <T> Answer<T> ok(T value) {
    return new Ok<>(value);
  }

  /** Returns an answer with a refusal without facts. */
  static <T> Answer<T> refused(RefusalCode code, String detail) {
    return new Refused<>(Refusal.of(code, detail));
  }

  /** Returns an answer with this refusal. */
  static <T> Answer<T> refused(Refusal refusal) {
    return new Refused<>(refusal);
  }

  /** Applies {@code next} to the value; a refusal is returned unchanged. */
  default <R> Answer<R> then(Function<? super T, Answer<R>> next) {
    return switch (this) {
      case Ok<T>(T value) -> next.apply(value);
      case Refused<T>(Refusal refusal) -> new Refused<>(refusal);
    };
  }
}
