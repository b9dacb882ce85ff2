package io.ottla.cluster.node.placement;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * An ongoing transfer of a broker and its directory to another node. Immutable.
 *
 * @param id index of the controller quorum entry that started the reassignment
 * @param from the source node
 * @param to the target node
 * @param isHandingOver whether the reassignment is in its final phase, the handover, in which the
 *     broker is stopped so that the remaining data can be copied
 */
public record Reassignment(
    @JsonProperty("id") long id,
    @JsonProperty("name") BrokerName name,
    @JsonProperty("from") int from,
    @JsonProperty("to") int to,
    @JsonProperty("is_handing_over") boolean isHandingOver) {
  boolean involves(int node) {
    return from == node || to == node;
  }
}
