package io.ottla.state.metadata;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The clusters that come first when a request does not name its cluster. A cluster records those
 * that existed when it was created. It is not the default cluster for a principal that may use one
 * of them, even after they are deleted. For topic names, see {@link TopicClaims}. Immutable.
 *
 * @param clusters cluster names, beginning with the one that came first
 */
public record Precedence(@JsonProperty("clusters") List<String> clusters) {
  /** The precedence of the first cluster, and of the first topic of a name. */
  public static final Precedence FIRST = new Precedence(List.of());

  public Precedence {
    clusters = List.copyOf(clusters);
  }

  /**
   * Returns the precedence of a new cluster. One that is created again regains its place before
   * those that have recorded it.
   *
   * @param existing the precedence of each other cluster, by cluster name
   */
  public static Precedence after(Map<String, Precedence> existing, String cluster) {
    Set<String> names = new LinkedHashSet<>();
    existing.forEach((name, other) -> {
      // The first cluster may be deleted, and still have clients.
      other.clusters.stream().findFirst().ifPresent(names::add);
      if (!other.follows(cluster)) {
        names.add(name);
      }
    });
    names.remove(cluster);
    return new Precedence(List.copyOf(names));
  }

  /** Returns whether the named cluster comes first. */
  public boolean follows(String cluster) {
    return clusters.contains(cluster);
  }

  /** Returns whether none of the clusters that a principal may use comes first. */
  public boolean isFirstAmong(Predicate<String> isUsable) {
    return clusters.isEmpty() || clusters.stream().noneMatch(isUsable);
  }
}
