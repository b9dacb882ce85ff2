/**
 * Crosses the routine operations of a four-node deployment with faults that last until an operator
 * repairs them. {@link io.ottla.torture.matrix.MatrixScenario} is the entry point. Each case runs
 * on the calling thread, while one background thread publishes events.
 */
@NullMarked
package io.ottla.torture.matrix;

import org.jspecify.annotations.NullMarked;
