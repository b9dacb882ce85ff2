package io.ottla.storage.catalog;

import java.util.UUID;

/**
 * A row of {@code brokers}. Immutable.
 *
 * @param id the broker id within the cluster, starting at 1
 * @param state a human-readable state: {@code running}, {@code stopped} or {@code failed}
 * @param directory the broker directory, relative to the data directory
 */
public record BrokerRow(
    int id,
    UUID clusterId,
    String host,
    int port,
    String state,
    String directory,
    long createdAtMs) {}
