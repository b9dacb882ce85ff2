/**
 * Crosses the routine operations of a deployment with lasting faults of a node or of the bucket.
 * {@link io.ottla.torture.matrix.MatrixScenario} is the entry point. Each case runs on the calling
 * thread, while one background thread publishes events.
 */
@NullMarked
package io.ottla.torture.matrix;

import org.jspecify.annotations.NullMarked;
