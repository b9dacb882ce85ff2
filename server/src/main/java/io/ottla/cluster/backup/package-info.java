/**
 * Writes a cluster's backup to the bucket. {@link io.ottla.cluster.backup.ClusterArchiver} is the
 * entry point on every node.
 *
 * <p>On the node of the metadata leader, one virtual thread runs the {@code BackupCoordinator}. It
 * sends {@code BackupRequest}s to the {@code BackupParticipant} of each node, which uploads the
 * entries and snapshots of the groups that it leads. Uploads and garbage collection run on virtual
 * threads of their own. Another one runs the {@code DamageMonitor}. No proposal and no apply waits
 * for the bucket.
 *
 * <p>{@code archive} defines the objects in the bucket, and {@code restore} replays them.
 */
@NullMarked
package io.ottla.cluster.backup;

import org.jspecify.annotations.NullMarked;
