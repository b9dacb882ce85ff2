package io.ottla.platform.result;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ToLongFunction;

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

  /**
   * Returns the first items whose sizes add up to at most {@code maxBytes}, but at least one.
   *
   * @param keyOf the function that was passed to {@link PageRequest#select}
   */
  public Page<T> limitSize(
      long maxBytes, ToLongFunction<? super T> sizeOf, Function<? super T, String> keyOf) {
    long bytes = 0;
    for (int i = 0; i < items.size(); i++) {
      bytes += sizeOf.applyAsLong(items.get(i));
      if (i > 0 && bytes > maxBytes) {
        return new Page<>(items.subList(0, i), Optional.of(keyOf.apply(items.get(i - 1))));
      }
    }
    return this;
  }
}
