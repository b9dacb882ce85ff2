package io.ottla.cluster.node.placement;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * The assignment of a broker to the node that runs it. Immutable.
 *
 * @param sinceIndex the assignment index: the index of the controller quorum entry that initiated
 *     this assignment, or 0 for the initial placement. It distinguishes successive assignments to
 *     the same node
 */
public record BrokerAssignment(
    @JsonProperty("node") int node, @JsonProperty("since_index") long sinceIndex) {}
