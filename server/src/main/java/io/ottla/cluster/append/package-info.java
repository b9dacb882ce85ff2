/**
 * Appends to data groups. An {@link io.ottla.cluster.append.Accumulator} gathers concurrent appends
 * into rounds and tells each caller the outcome of its share. Producers, consumer groups and upkeep
 * use this package. Each accumulator has one thread of its own.
 */
@NullMarked
package io.ottla.cluster.append;

import org.jspecify.annotations.NullMarked;
