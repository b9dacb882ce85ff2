package io.ottla.state.group.model;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A set of immutable lists of topic names, through which the members of a group share one instance
 * of each distinct list. Not thread-safe.
 */
public final class TopicLists {
  private final Map<List<String>, List<String>> lists = newMap();

  /** Returns the names sorted and distinct. An immutable list that already is so is not copied. */
  public static List<String> sorted(List<String> names) {
    for (int i = 1; i < names.size(); i++) {
      if (names.get(i - 1).compareTo(names.get(i)) >= 0) {
        return List.copyOf(new TreeSet<>(names));
      }
    }
    return List.copyOf(names);
  }

  /**
   * Returns an empty map whose keys are lists of names. Unlike a hash map, it finds a shared list
   * without reading its names, and stays fast if a client chooses names that collide.
   */
  public static <V> Map<List<String>, V> newMap() {
    return new TreeMap<>(TopicLists::compare);
  }

  @SuppressWarnings("ReferenceEquality")
  private static int compare(List<String> first, List<String> second) {
    if (first == second) {
      return 0;
    }
    int order = Integer.compare(first.size(), second.size());
    for (int i = 0; order == 0 && i < first.size(); i++) {
      order = first.get(i).compareTo(second.get(i));
    }
    return order;
  }

  /** Adds the list unless an equal one is present, and returns the one that is in the set. */
  public List<String> share(List<String> names) {
    return lists.computeIfAbsent(names, _ -> names);
  }

  /** Returns a live view of the distinct lists. */
  public Set<List<String>> distinct() {
    return lists.keySet();
  }
}
