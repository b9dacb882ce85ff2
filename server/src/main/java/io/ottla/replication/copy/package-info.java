/**
 * Copies files between brokers incrementally. Used by replica rebuilds, broker reassignments, the
 * single-node migration and unclean recovery. A copy runs on its caller's thread.
 */
@NullMarked
package io.ottla.replication.copy;

import org.jspecify.annotations.NullMarked;
