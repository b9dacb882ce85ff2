/**
 * The background tasks of a cluster: partition reconciliation, retention, producer expiry, log
 * compaction, erasure and scrubbing. Each task has its own thread. They include the key indexer in
 * {@code index}, and the queue scanner in {@code scan}.
 */
@NullMarked
package io.ottla.cluster.maintenance;

import org.jspecify.annotations.NullMarked;
