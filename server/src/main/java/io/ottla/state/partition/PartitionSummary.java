package io.ottla.state.partition;

import io.ottla.storage.segment.LeaderEpochCache;

/**
 * The partition state that readers on other nodes cache to avoid remote calls. Immutable.
 *
 * @param compactableBelow see {@link PartitionReader#compactableBelow}
 * @param directory the partition directory, relative to the broker directory
 */
public record PartitionSummary(
    PartitionId id,
    LogOffsets offsets,
    long compactableBelow,
    long sizeBytes,
    String directory,
    LeaderEpochCache epochs) {}
