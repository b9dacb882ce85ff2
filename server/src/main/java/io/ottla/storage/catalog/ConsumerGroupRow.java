package io.ottla.storage.catalog;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * A row of {@code consumer_groups}: one partition as one group consumes it. Immutable.
 *
 * @param memberId the partition's owner; empty while there is none
 * @param offset the group's committed offset, which is the next one to read; empty before the first
 *     commit
 * @param createdAtMs the time at which the group began with this partition
 */
public record ConsumerGroupRow(
    String groupName,
    Optional<String> memberId,
    UUID topicId,
    int partitionNumber,
    OptionalLong offset,
    long createdAtMs) {}
