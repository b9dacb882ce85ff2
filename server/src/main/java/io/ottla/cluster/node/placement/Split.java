package io.ottla.cluster.node.placement;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.cluster.directory.layout.ClusterLayout;
import java.util.List;
import java.util.UUID;

/**
 * An ongoing split of all cells of a cluster. Each new broker starts on the node of its parent.
 * Immutable.
 *
 * @param id index of the controller quorum entry that started the split
 * @param pendingBrokers the new brokers that must not run yet, because their bootstrap is not
 *     committed
 */
public record Split(
    @JsonProperty("id") long id,
    @JsonProperty("cluster") UUID cluster,
    @JsonProperty("pending_brokers") List<Integer> pendingBrokers) {
  Split withBootstrapped(List<Integer> bootstrapped) {
    return new Split(
        id,
        cluster,
        pendingBrokers.stream().filter(broker -> !bootstrapped.contains(broker)).toList());
  }

  /**
   * Returns whether a majority of each new cell is bootstrapped, so that the rest can be rebuilt
   * from it.
   */
  boolean hasMajorities() {
    return pendingBrokers.stream().map(ClusterLayout::cellOf).distinct().count()
        == pendingBrokers.size();
  }
}
