package io.ottla.cluster.restore;

import java.time.Instant;

/**
 * Describes the restore point that an operation has used. Immutable.
 *
 * @param restorePoint the number of its manifest
 * @param time everything that was acknowledged before this time is included
 * @param objects the number of objects that it consists of
 * @param sizeBytes their total size
 */
public record RestorePointSummary(
    String cluster, long restorePoint, Instant time, long objects, long sizeBytes) {}
