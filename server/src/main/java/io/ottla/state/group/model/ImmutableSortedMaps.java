package io.ottla.state.group.model;

import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Factories for unmodifiable sorted maps. All empty maps are the same instance, which saves memory
 * because a typical group has one consumer and mainly empty maps. Stateless.
 */
final class ImmutableSortedMaps {
  private ImmutableSortedMaps() {}

  /** Returns an unmodifiable copy of the map. */
  static <K extends Comparable<? super K>, V> SortedMap<K, V> copyOf(Map<K, V> map) {
    return map.isEmpty()
        ? Collections.emptySortedMap()
        : Collections.unmodifiableSortedMap(new TreeMap<>(map));
  }

  /**
   * Returns an unmodifiable view without copying. The caller must not modify the map afterwards.
   */
  static <K, V> SortedMap<K, V> wrap(SortedMap<K, V> map) {
    return map.isEmpty() ? Collections.emptySortedMap() : Collections.unmodifiableSortedMap(map);
  }
}
