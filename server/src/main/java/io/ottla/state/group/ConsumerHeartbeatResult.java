package io.ottla.state.group;

import io.ottla.state.group.model.TopicPartition;
import java.util.Optional;
import java.util.Set;

/**
 * The answer to a heartbeat of Kafka's consumer protocol. Immutable.
 *
 * @param epoch the group's generation, or the epoch of the request of a member that leaves
 * @param assigned the partitions that it may read; empty if it knows them. It has to let go of all
 *     others
 */
public record ConsumerHeartbeatResult(int epoch, Optional<Set<TopicPartition>> assigned) {}
