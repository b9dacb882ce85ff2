package io.ottla.cluster.maintenance;

import io.ottla.cluster.maintenance.index.KeyIndexer;
import java.time.Duration;

/**
 * Statistics of a cluster's maintenance tasks. Counts are totals since the cluster was opened.
 * Immutable.
 *
 * @param expiredRecords the records removed by retention
 * @param compactions the completed compaction passes
 * @param compactedBytes the approximate bytes removed by those passes, counted on one replica
 * @param scrubbedBytes the bytes read by the scrubber, across all replicas
 * @param corruptRanges the corrupt ranges found by the scrubber; an unrepaired range is counted
 *     again in each pass
 * @param repairedRanges the corrupt ranges that were repaired
 * @param scrubAge the longest time since a complete scrub of a local broker, also across restarts
 * @param erasureOverdue by how much the rewrite of a partly deleted segment has missed the erasure
 *     deadline
 * @param compactionOverdue by how much a compaction has missed its maximum lag plus that deadline
 */
public record MaintenanceStats(
    long expiredRecords,
    long compactions,
    long compactedBytes,
    long scrubbedBytes,
    long corruptRanges,
    long repairedRanges,
    Duration scrubAge,
    Duration erasureOverdue,
    Duration compactionOverdue,
    KeyIndexer.Stats keyIndex) {}
