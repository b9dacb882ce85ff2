/**
 * The client workload that runs during fault injection, and the reader that verifies all data at
 * the end. Each client has its own virtual thread and one request in flight.
 */
@NullMarked
package io.ottla.torture.load;

import org.jspecify.annotations.NullMarked;
