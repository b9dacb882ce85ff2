/**
 * Manages the nodes of a multi-node deployment: their membership, the placement and reassignment of
 * brokers, and forwarding to leaders on other nodes. Used by {@code cluster.runtime} and {@code
 * server}, and for administration, monitoring and proxying. Calls between nodes block, so they must
 * not run on an apply thread.
 */
@NullMarked
package io.ottla.cluster.node;

import org.jspecify.annotations.NullMarked;
