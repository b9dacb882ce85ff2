package io.ottla.state.partition;

import java.util.UUID;

/** Identifies a partition by topic id and partition number. */
public record PartitionId(UUID topicId, int partition) {}
