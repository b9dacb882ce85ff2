/**
 * Load generation for the benchmark commands: clients, prebuilt requests and result counters.
 * Connections are not thread-safe.
 */
@NullMarked
package io.ottla.benchmarks.load;

import org.jspecify.annotations.NullMarked;
