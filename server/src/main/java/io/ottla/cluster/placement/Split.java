package io.ottla.cluster.placement;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.directory.layout.ClusterLayout;
import java.util.List;
import java.util.UUID;

/**
 * The split of all cells of a cluster, while it is under way. Each new broker begins on the node of
 * its parent. Immutable.
 *
 * @param id the index of the entry that began the split
 * @param unseeded the new brokers that must not run yet, as their first directory is not noted
 */
public record Split(
    @JsonProperty("id") long id,
    @JsonProperty("cluster") UUID cluster,
    @JsonProperty("unseeded") List<Integer> unseeded) {
  Split without(List<Integer> seeded) {
    return new Split(
        id, cluster, unseeded.stream().filter(broker -> !seeded.contains(broker)).toList());
  }

  /** Returns whether each new cell has a majority, from which the rest can be rebuilt. */
  boolean hasMajorities() {
    return unseeded.stream().map(ClusterLayout::cellOf).distinct().count() == unseeded.size();
  }
}
