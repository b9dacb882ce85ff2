/**
 * Transfers a broker directory, including its Raft state, to another node: either while the cluster
 * is online, or when a standalone server is migrated to multiple nodes.
 */
@NullMarked
package io.ottla.cluster.node.reassignment;

import org.jspecify.annotations.NullMarked;
