package io.ottla.service.admin.backup;

import io.ottla.storage.bucket.BucketUrl;
import java.time.Instant;
import java.util.Optional;

/**
 * Selects a restore point. Immutable.
 *
 * @param from the store to read, or empty for the server's bucket
 * @param cluster the cluster's name or, if several have had it, {@code <name>-<id>}; may be empty
 *     if the store has only one cluster
 * @param at selects the newest restore point that is not later; empty for the newest of all
 * @param acceptsLoss whether to do without the damaged batches of segments
 */
public record BackupSelector(
    Optional<BucketUrl> from,
    Optional<String> cluster,
    Optional<Instant> at,
    boolean acceptsLoss) {}
