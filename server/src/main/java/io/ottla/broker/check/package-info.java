/**
 * Compares the replicas of a cluster's partitions, for {@code GET /cluster/{name}/check}. Called by
 * {@code http} on its virtual threads.
 */
@NullMarked
package io.ottla.broker.check;

import org.jspecify.annotations.NullMarked;
