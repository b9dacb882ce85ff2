package io.ottla.cluster.maintenance;

/**
 * Cumulative counters of a cluster's maintenance tasks since the cluster was opened. Immutable.
 *
 * @param expiredRecords the records removed by retention
 * @param compactions the compaction passes that advanced a partition's clean offset
 * @param compactedBytes the approximate bytes removed by those passes, counted on one replica
 * @param scrubbedBytes the bytes read by the scrubber, across all replicas
 * @param corruptRanges the corrupt ranges found by the scrubber; an unrepaired range is counted
 *     again in each pass
 * @param repairedRanges the corrupt ranges that were repaired
 */
public record MaintenanceStats(
    long expiredRecords,
    long compactions,
    long compactedBytes,
    long scrubbedBytes,
    long corruptRanges,
    long repairedRanges) {}
