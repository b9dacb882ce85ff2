/**
 * Starts servers as child processes, sends them plain HTTP requests, and reads their streams. The
 * demo, the benchmarks and the tests use it. It has no code in common with the server or the client
 * libraries, so its users observe the server as any other program would.
 */
@NullMarked
package io.ottla.driver;

import org.jspecify.annotations.NullMarked;
