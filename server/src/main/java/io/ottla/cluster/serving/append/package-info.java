/**
 * The write path to data groups. An {@link io.ottla.cluster.serving.append.Accumulator} batches
 * concurrent appends into proposals (Raft entries) and returns an individual result to each caller.
 *
 * <p>Used by producers, group coordinators and maintenance tasks. Each accumulator has a dedicated
 * sender thread.
 */
@NullMarked
package io.ottla.cluster.serving.append;

import org.jspecify.annotations.NullMarked;
