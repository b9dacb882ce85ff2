package io.ottla.cluster.placement;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * A broker whose directory is on its way to another node. Immutable.
 *
 * @param id the index of the entry that began the move
 * @param isHanding whether the broker must stand still, so that the rest can be copied
 */
public record Reassignment(
    @JsonProperty("id") long id,
    @JsonProperty("name") BrokerName name,
    @JsonProperty("from") int from,
    @JsonProperty("to") int to,
    @JsonProperty("is_handing") boolean isHanding) {
  boolean involves(int node) {
    return from == node || to == node;
  }
}
