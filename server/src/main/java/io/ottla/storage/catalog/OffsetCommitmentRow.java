package io.ottla.storage.catalog;

import java.util.UUID;

/**
 * A row of {@code offset_commitments}: the newest commit of one group in one partition. Immutable.
 *
 * @param offset the next offset to read
 * @param metadata the text that the committer added; may be empty
 * @param createdAtMs the time of the commit
 */
public record OffsetCommitmentRow(
    String groupName,
    UUID topicId,
    int partitionNumber,
    long offset,
    String metadata,
    long createdAtMs) {}
