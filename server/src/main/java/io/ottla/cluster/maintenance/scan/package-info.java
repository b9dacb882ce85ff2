/**
 * Reads new events on behalf of the queues that have a filter or are ordered by key, and replicates
 * the matches. A cluster's maintenance tasks own one {@link QueueScanner}, which runs a virtual
 * thread per data group once such a queue exists.
 */
@NullMarked
package io.ottla.cluster.maintenance.scan;

import org.jspecify.annotations.NullMarked;
