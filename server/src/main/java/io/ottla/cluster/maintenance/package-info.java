/**
 * The background tasks of a cluster. They create partitions as the metadata wants them, remove old
 * records and producers, compact logs, and search for damage. Each task has its own thread.
 */
@NullMarked
package io.ottla.cluster.maintenance;

import org.jspecify.annotations.NullMarked;
