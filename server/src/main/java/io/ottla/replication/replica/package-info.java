/**
 * The runtime of a single replica: applies entries in order, completes proposals and reports
 * stalled operations. Called on Ratis threads.
 */
@NullMarked
package io.ottla.replication.replica;

import org.jspecify.annotations.NullMarked;
