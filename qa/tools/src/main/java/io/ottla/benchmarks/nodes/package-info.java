/** Measures how the work spreads over more nodes, on one machine. */
@NullMarked
package io.ottla.benchmarks.nodes;

import org.jspecify.annotations.NullMarked;
