/**
 * Reads restore points from a bucket, and replays them through the state machines. Restores,
 * verification and copies are built on this. See decision 94.
 *
 * <p>All calls block. Only {@link io.ottla.cluster.backup.restore.RestoreStaging} starts a thread.
 *
 * <h2>Closing entries</h2>
 *
 * <p>Every replica applies them after the cut, before it joins Raft. They protect clients that have
 * seen later writes:
 *
 * <ul>
 *   <li>The counters of producer and consumer ids continue 1,000,000 above those of the newest
 *       restore point.
 *   <li>Terms continue 1,000 above the highest, so the leader epoch reveals the truncation to a
 *       reader.
 *   <li>Group members resume from the committed offsets: Kafka members are removed, and HTTP
 *       members get new ownership epochs.
 *   <li>Open transactions are aborted, and all transactional ids are deleted. Their producers must
 *       start again.
 * </ul>
 *
 * <p>The {@code uid} and {@code webhook-id} of an event include a checksum of its timestamp and
 * content, so those of a lost event do not recur.
 *
 * <p>The restore point that takes the backup over records the new term and counters, so that a
 * second restore continues above them. A restore with {@code --from} or {@code --drill} records
 * nothing, and its backup may be months old. Its term therefore also rises by one per second of
 * that age, and it skips a random number of further ids, up to 2^24. That makes a repeated id
 * unlikely, but not impossible.
 *
 * <h2>Identity</h2>
 *
 * <p>The internal cluster id is new. A deployment never reuses a deleted id, because a node that
 * missed the deletion would bring old replicas into the new groups. Clients and the bucket see
 * {@code ClusterIdentity.backupId}, which is kept, as are the name, the number and the broker
 * count. Topics and queues keep their ids too, so every cache of events that outlives a cluster has
 * the internal cluster id in its key.
 *
 * <ul>
 *   <li>A restore from the server's bucket keeps the id for clients, and continues the backup.
 *       Offloaded segments stay in the bucket.
 *   <li>With {@code --drill}, it keeps that id, only reads the backup, and starts webhooks paused.
 *       Offloaded segments must exist, and stay only until the original cluster collects them.
 *   <li>With {@code --from}, the id is new, the backup is only read, and offloaded segments are
 *       downloaded.
 * </ul>
 *
 * <p>A replay checks its own memory. The limits in a backup are those of the original servers. A
 * replay fails once its state exceeds what the local replicas leave of this process's budget, so
 * that restoring a topic of a large cluster does not exhaust the heap of a running server.
 */
@NullMarked
package io.ottla.cluster.backup.restore;

import org.jspecify.annotations.NullMarked;
