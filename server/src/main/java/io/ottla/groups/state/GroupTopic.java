package io.ottla.groups.state;

import java.util.UUID;

/**
 * A topic as a group knows it. Immutable.
 *
 * @param partitions the topic's number of partitions when the group last checked
 * @param firstPartitions the number of partitions when the group first subscribed; 0 if the topic
 *     was created later. Partitions added since are read from their first event, wherever the group
 *     started
 */
public record GroupTopic(UUID id, String name, int partitions, int firstPartitions) {}
