package io.ottla.storage.catalog;

import java.util.UUID;

/**
 * A row of {@code offset_commitments}: the latest offset commit of one group for one partition.
 * Immutable.
 *
 * @param offset the next offset to read
 * @param metadata the metadata supplied with the commit; may be empty
 * @param createdAtMs the time of the commit
 */
public record OffsetCommitmentRow(
    String groupName,
    UUID topicId,
    int partitionNumber,
    long offset,
    String metadata,
    long createdAtMs) {}
