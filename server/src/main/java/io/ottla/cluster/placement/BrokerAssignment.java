package io.ottla.cluster.placement;

import com.fasterxml.jackson.annotation.JsonProperty;

/**
 * The node on which a broker's directory counts. Immutable.
 *
 * @param since the index of the entry that gave the broker this home; 0 for its first one. It tells
 *     two stays on one node apart
 */
public record BrokerAssignment(@JsonProperty("node") int node, @JsonProperty("since") long since) {}
