package io.ottla.state.group.model;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Sorted maps that no longer change. An empty map takes no memory: most groups have one consumer,
 * and most of their maps are empty. Stateless.
 */
final class ImmutableSortedMaps {
  private ImmutableSortedMaps() {}

  /** Returns an unmodifiable copy of the map. */
  static <K extends Comparable<? super K>, V> SortedMap<K, V> copyOf(Map<K, V> map) {
    return map.isEmpty()
        ? Collections.emptySortedMap()
        : Collections.unmodifiableSortedMap(new TreeMap<>(map));
  }

  /** Returns a view of the map itself, which its owner must not change afterwards. */
  static <K, V> SortedMap<K, V> of(SortedMap<K, V> map) {
    return map.isEmpty() ? Collections.emptySortedMap() : Collections.unmodifiableSortedMap(map);
  }
}
