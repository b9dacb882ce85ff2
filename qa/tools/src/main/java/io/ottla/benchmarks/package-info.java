/**
 * Load runners. They share no code with the server. They speak HTTP with a client of their own,
 * except where they measure the Java client.
 */
@NullMarked
package io.ottla.benchmarks;

import org.jspecify.annotations.NullMarked;
