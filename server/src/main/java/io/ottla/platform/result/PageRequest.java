package io.ottla.platform.result;

import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Selects one {@link Page} of a list. A page continues at a sort key and not at an index, so that
 * creations and deletions between two requests neither repeat nor skip another item. Immutable.
 *
 * @param limit the maximum number of items, at least 1
 * @param key the {@link Page#nextKey} of the previous page; empty for the first page
 */
public record PageRequest(int limit, Optional<String> key) {
  /** Returns a request for the first page. */
  public static PageRequest first(int limit) {
    return new PageRequest(limit, Optional.empty());
  }

  /** Returns a key that sorts by each of the parts in turn. */
  public static String keyOf(String... parts) {
    return String.join("\0", parts);
  }

  /** Returns a part of a key that sorts the lower of two non-negative numbers first. */
  public static String ascending(long number) {
    return HexFormat.of().toHexDigits(number);
  }

  /** Returns a part of a key that sorts the higher of two non-negative numbers first. */
  public static String descending(long number) {
    return ascending(Long.MAX_VALUE - number);
  }

  /**
   * Returns the requested page of all items, in ascending order of their keys.
   *
   * @param keyOf returns a key that is unique in the list, and constant while the item exists
   */
  public <T> Page<T> select(Stream<T> items, Function<? super T, String> keyOf) {
    List<Map.Entry<String, T>> entries =
        items
            .map(item -> Map.entry(keyOf.apply(item), item))
            .filter(entry -> key.isEmpty() || entry.getKey().compareTo(key.get()) > 0)
            .sorted(Map.Entry.comparingByKey())
            .limit(limit + 1L)
            .toList();
    return new Page<>(
        entries.stream().limit(limit).map(Map.Entry::getValue).toList(),
        entries.size() > limit ? Optional.of(entries.get(limit - 1).getKey()) : Optional.empty());
  }
}
