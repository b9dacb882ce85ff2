package io.ottla.storage.catalog;

import java.util.UUID;

/**
 * A row of {@code clusters}. Immutable.
 *
 * @param partitions the default partition count for topics
 * @param retentionHours the default retention, or -1 for unlimited. Stored in the column {@code
 *     retention_policies}, which is named after the request field
 */
public record ClusterRow(
    UUID id,
    String name,
    int numBrokers,
    int replicationFactor,
    String logDirectory,
    int partitions,
    double retentionHours,
    long createdAtMs) {}
