package io.ottla.cluster.node.placement;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * An ongoing rebuild of a broker on another node, from the other brokers of its cell. Immutable.
 *
 * <p>The broker is already assigned to the target, which fences its previous directory. Until the
 * rebuild has finished, it is <em>on standby</em> there: it copies replicas, but neither votes nor
 * acknowledges entries. The previous directory therefore still holds everything that the broker has
 * ever acknowledged, and a cancellation can safely restore the previous assignment.
 *
 * @param id index of the controller quorum entry that started the rebuild
 * @param previous the assignment that a cancellation restores
 * @param to the target node
 * @param isNodeLost true if the previous node was lost, false if the broker has failed on a
 *     reachable node
 */
public record Rebuild(
    @JsonProperty("id") long id,
    @JsonProperty("name") BrokerName name,
    @JsonProperty("previous") BrokerAssignment previous,
    @JsonProperty("to") int to,
    @JsonProperty("is_node_lost") boolean isNodeLost) {}
