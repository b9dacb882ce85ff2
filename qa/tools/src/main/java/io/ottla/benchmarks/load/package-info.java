/**
 * The load of the benchmarks: the clients, their requests and their counts. The benchmarks'
 * commands use it; one thread at a time uses a connection.
 */
@NullMarked
package io.ottla.benchmarks.load;

import org.jspecify.annotations.NullMarked;
