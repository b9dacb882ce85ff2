package io.ottla.storage.catalog;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/**
 * A row of {@code consumer_groups}: the state of one group for one partition. Immutable.
 *
 * @param memberId the member to which the partition is assigned, or empty if it is unassigned
 * @param offset the committed offset (the next one to read), or empty before the first commit
 * @param createdAtMs the time at which the group started consuming the partition
 */
public record ConsumerGroupRow(
    String groupName,
    Optional<String> memberId,
    UUID topicId,
    int partitionNumber,
    OptionalLong offset,
    long createdAtMs) {}
