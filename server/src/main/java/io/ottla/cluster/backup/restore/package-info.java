/**
 * Reads restore points from a bucket, and replays them through the state machines. Restores,
 * verification and copies are built on this. See decision 94.
 *
 * <p>All calls block. Only {@link io.ottla.cluster.backup.restore.RestoreStaging} starts a thread.
 */
@NullMarked
package io.ottla.cluster.backup.restore;

import org.jspecify.annotations.NullMarked;
