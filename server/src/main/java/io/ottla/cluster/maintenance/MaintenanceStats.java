package io.ottla.cluster.maintenance;

/**
 * The work that a cluster's background tasks have done since the cluster was opened. Immutable.
 *
 * @param expiredRecords the records that exceeded their retention and were removed
 * @param compactions the passes that have found new closed segments in a partition
 * @param compactedBytes about the bytes that these passes removed, on one replica
 * @param scrubbedBytes the bytes that the scrubber has read, on all replicas
 * @param damagedRanges the damaged ranges that the scrubber has found; a range counts again if it
 *     is still damaged in a later round
 * @param repairedRanges the damaged ranges that were repaired
 */
public record MaintenanceStats(
    long expiredRecords,
    long compactions,
    long compactedBytes,
    long scrubbedBytes,
    long damagedRanges,
    long repairedRanges) {}
