/**
 * Benchmarks and load generators. They have no code in common with the server, and use their own
 * HTTP client except when measuring the Java client.
 */
@NullMarked
package io.ottla.benchmarks;

import org.jspecify.annotations.NullMarked;
