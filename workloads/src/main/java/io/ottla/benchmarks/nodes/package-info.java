/**
 * Scalability benchmark: measures how load is distributed as nodes are added, all on one machine.
 */
@NullMarked
package io.ottla.benchmarks.nodes;

import org.jspecify.annotations.NullMarked;
