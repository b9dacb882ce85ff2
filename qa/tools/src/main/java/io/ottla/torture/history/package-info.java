/**
 * Records the acknowledgements and reads that clients observe, and checks them for consistency.
 * Called concurrently by the client threads. Only {@code ReplicaFiles} does I/O; the fault
 * injection thread calls it at the end of a run.
 */
@NullMarked
package io.ottla.torture.history;

import org.jspecify.annotations.NullMarked;
