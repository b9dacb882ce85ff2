package io.ottla.state.partition;

import java.util.UUID;

/** The id of a partition: its topic's id and its number within the topic. */
public record PartitionId(UUID topicId, int partition) {}
