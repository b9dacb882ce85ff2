/**
 * The desired state of one cluster: its topics, producers and consumers. Only commands that the
 * metadata group replicates change it. Any thread may read it as an immutable {@code ClusterView}.
 */
@NullMarked
package io.ottla.state.metadata;

import org.jspecify.annotations.NullMarked;
