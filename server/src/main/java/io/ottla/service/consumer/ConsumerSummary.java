package io.ottla.service.consumer;

import io.ottla.security.authorization.Owner;
import io.ottla.state.group.model.MemberClient;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A summary of a consumer, for listings. Immutable.
 *
 * @param memberId the member id within the group; for HTTP consumers, this is the consumer id
 * @param consumerId the consumer id; empty unless this is an HTTP consumer
 * @param protocol the group protocol that the consumer uses
 * @param client the client application
 * @param active whether the consumer has an unexpired session
 * @param lastSeenMs the time of the consumer's last request, in milliseconds since the epoch. After
 *     a coordinator change, it may be too late by up to the session timeout
 * @param topics the names of the subscribed topics
 * @param partitions the number of assigned partitions
 * @param owner empty unless this is an HTTP consumer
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
    int partitions,
    Optional<Owner> owner) {}
