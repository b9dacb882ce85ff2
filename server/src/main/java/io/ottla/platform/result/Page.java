package io.ottla.platform.result;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * One page of a list. It may be short or empty although more pages follow. Immutable.
 *
 * @param nextKey the {@link PageRequest#key} of the next page; empty on the last page
 */
public record Page<T>(List<T> items, Optional<String> nextKey) {
  /** Returns the same page with transformed items. */
  public <R> Page<R> map(Function<? super T, R> mapper) {
    return new Page<>(items.stream().<R>map(mapper).toList(), nextKey);
  }
}
