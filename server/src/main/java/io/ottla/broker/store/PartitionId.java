package io.ottla.broker.store;

import java.util.UUID;

/** The id of a partition: its topic's id and its number within the topic. */
public record PartitionId(UUID topicId, int partition) {}
