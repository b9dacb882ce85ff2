package io.ottla.state.group;

import io.ottla.state.group.model.TopicPartition;
import java.util.Optional;
import java.util.Set;

/**
 * The result of a heartbeat in the Kafka consumer protocol. Immutable.
 *
 * @param epoch the group's generation or, for a leaving member, the epoch from its request
 * @param assigned the member's assignment, or empty if it is unchanged; the member must release all
 *     other partitions
 */
public record ConsumerHeartbeatResult(int epoch, Optional<Set<TopicPartition>> assigned) {}
