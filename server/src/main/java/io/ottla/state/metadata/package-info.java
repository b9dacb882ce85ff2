/**
 * Cluster metadata: the desired state of a cluster's topics, queues, producers and consumers. It
 * changes only through commands replicated by the metadata group. Any thread may read it as an
 * immutable {@code ClusterView}.
 */
@NullMarked
package io.ottla.state.metadata;

import org.jspecify.annotations.NullMarked;
