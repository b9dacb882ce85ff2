package io.ottla.storage.catalog;

import java.util.UUID;

/**
 * A row of {@code clusters}. Immutable.
 *
 * @param partitions the number for topics that do not specify one
 * @param retentionHours -1 = for ever; the column is called {@code retention_policies}, as in the
 *     request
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
