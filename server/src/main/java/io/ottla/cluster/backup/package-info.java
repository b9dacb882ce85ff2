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
 *
 * <h2>Memory</h2>
 *
 * <ul>
 *   <li>There is one upload of about 32 MiB of entries per 256 MiB of heap, and one checkpoint per
 *       cluster. Further uploads wait.
 *   <li>Restore points and snapshots that are being parsed count four times their size against a
 *       quarter of the heap, so each may have 32 MiB by default. A read waits for 20 s. The
 *       references that operations keep may take another quarter.
 *   <li>A checkpoint may have a third of the heap, or a seventh for metadata. A WAL object may have
 *       16 MiB, and the indexes of a segment 8 MiB.
 *   <li>Four listings run at a time, and two of other locations. Each covers 10,000 directories.
 *   <li>A restore may replay as much state as the data groups leave unused. It gets another quarter
 *       of the heap for partitions, segments and decoding, and otherwise ends with {@code
 *       restore_failed}.
 * </ul>
 *
 * <p>An error names the object that exceeds a limit. An object that exceeds a limit is not damage,
 * because a larger server may have written it. A server does not write a snapshot that it could not
 * read, because the next snapshot and garbage collection depend on it.
 *
 * <h2>Rounds and snapshots</h2>
 *
 * <p>Each node uploads for the groups that it leads, directly from their journals. A round that
 * finds no new entries only renews the heartbeat and any lease, if they are due (decision 115).
 *
 * <p>A group takes a snapshot when its WAL exceeds both 256 MiB and the size of what it would
 * upload again. Each restore point counts as at least 64 KiB, because a restore must read it. A
 * group that has changed also takes one daily, and when tiered storage asks for it.
 *
 * <p>Uploads are hashed on at most half of the processors, so that they cannot occupy all the
 * threads that serve requests. A failing upload is repeated after a delay that grows to one minute,
 * because each attempt can leave orphaned objects. {@code ottla backup now} ignores the delay. An
 * unreachable bucket is tried in every round, with one small read.
 *
 * <h2>Fencing</h2>
 *
 * <ul>
 *   <li>Restore point n + 1 is created only if its key is absent. After an unknown outcome, the
 *       same restore point is sent again.
 *   <li>A coordinator commits a random writer id to the metadata before it uses it. It continues a
 *       backup only if the metadata has the writer of the newest restore point, and that restore
 *       point is at least the one that the cluster last knew. It records each restore point with a
 *       new snapshot of a data group before any segment is offloaded to it, so it does not continue
 *       a copy of the bucket that lacks such segments.
 *   <li>A deleted cluster ends its backup only from the process that wrote the newest restore
 *       point, because a clone has the same metadata.
 *   <li>The journals must not end before that restore point's cut, or have other entries there.
 *       Clones can reach the same term and index, so the cut includes a checksum of each last
 *       entry. A cluster that fails this check forgets its writers, and so stays fenced after a
 *       purge.
 *   <li>A writer's first restore point is never collected, because it occupies its predecessor's
 *       next key. After creating it, the writer checks that it is the newest, since a paused writer
 *       could have found a key free that was collected.
 * </ul>
 *
 * <h2>Garbage collection</h2>
 *
 * <p>Daily, the coordinator commits a restore point with a higher <em>low-water mark</em>: the last
 * restore point from before {@code backup.retention}. Then it deletes the objects that no restore
 * point from the mark on needs. With a retention below a day, that is the period of collections and
 * snapshots.
 *
 * <ul>
 *   <li>Each key has a <em>generation</em>, the newest restore point's number when the upload
 *       began. Generations from the mark on are never deleted, and a snapshot with uploads from
 *       below the mark is never committed.
 *   <li>A restore takes over only with a restore point at or above the mark.
 *   <li>If a retained restore point or snapshot is unreadable, or the mark has risen again, the
 *       pass deletes nothing.
 *   <li>A segment is offloaded only to its object in a committed snapshot, and keeps that object in
 *       later snapshots. A collection therefore need not read the WAL.
 * </ul>
 *
 * <p>Deletions are thus safe however late they arrive. The pass also checks that the objects of the
 * newest restore point exist. If one does not, all groups take snapshots, which upload the missing
 * local files again.
 */
@NullMarked
package io.ottla.cluster.backup;

import org.jspecify.annotations.NullMarked;
