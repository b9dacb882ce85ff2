package io.ottla.service.consumer;

import io.ottla.state.group.model.MemberClient;
import java.util.List;
import java.util.OptionalLong;

/**
 * The entry of a consumer in a list. Immutable.
 *
 * @param memberId the consumer's name in its group; for Ottla's own consumers the consumer id
 * @param consumerId empty if the consumer does not use Ottla's own protocol
 * @param protocol the protocol that the consumer follows, as in its group
 * @param client the program behind the consumer
 * @param active whether the consumer's session is alive
 * @param lastSeenMs the time of its last request, in milliseconds since the epoch. After a change
 *     of the coordinator, it may be late by the session timeout
 * @param topics the names of the topics that the consumer reads
 * @param partitions the number of its partitions
 */
public record ConsumerSummary(
    String memberId,
    OptionalLong consumerId,
    String group,
    String cluster,
    String protocol,
    MemberClient client,
    boolean active,
    long lastSeenMs,
    List<String> topics,
    int partitions) {}
