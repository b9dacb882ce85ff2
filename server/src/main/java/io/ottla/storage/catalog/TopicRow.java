package io.ottla.storage.catalog;

import java.util.UUID;

/**
 * A row of {@code topics}. Immutable.
 *
 * @param retentionHours the retention time, or -1 for unlimited. Stored in the column {@code
 *     retention_policies}, which is named after the request field
 * @param retentionBytes the size limit per partition, or -1 for unlimited
 */
public record TopicRow(
    UUID id,
    UUID clusterId,
    String name,
    boolean internal,
    int partitions,
    double retentionHours,
    long retentionBytes,
    long segmentBytes,
    String compression,
    String cleanupPolicy,
    int maxRecordBytes,
    long createdAtMs) {}
