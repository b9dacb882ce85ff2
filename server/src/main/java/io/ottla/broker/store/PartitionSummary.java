package io.ottla.broker.store;

import io.ottla.log.segment.EpochHistory;

/** What readers on other nodes keep of a partition, so that they need not ask for it. Immutable. */
public record PartitionSummary(
    PartitionId id,
    long startOffset,
    long endOffset,
    long compactableBelow,
    long sizeBytes,
    String directory,
    EpochHistory epochs) {}
