/**
 * Crosses the routine operations of a deployment with lasting faults of a node or of the bucket.
 * {@link io.ottla.torture.matrix.MatrixScenario} is the entry point. Each case runs on the calling
 * thread, while one background thread publishes events.
 *
 * <p>Each case starts a new deployment with authentication and heaps from 512 MiB to 1 GiB. With
 * the same {@code --seed}, a case makes the same choices whichever others {@code --cases} selects.
 *
 * <h2>Faults of a node</h2>
 *
 * <p>Each of six operations meets each of six faults, on four nodes whose 512 MiB disks are 75 %
 * full. The seed chooses the step at which the fault is injected, and its victim. While the fault
 * lasts:
 *
 * <ol>
 *   <li>New Kafka clients write to all partitions.
 *   <li>A topic is created, and a token is revoked.
 *   <li>Every healthy node is ready. Every ready node lets a new HTTP client write to all
 *       partitions. It rejects the revoked token over HTTP and SASL. No node accepts that token
 *       later than ten seconds after {@code max_view_age}.
 *   <li>A new restore point reaches the bucket, a shared directory. A topic that is restored from
 *       it has all events acknowledged earlier.
 * </ol>
 *
 * <p>After the repair, the operation completes, and all brokers and voters are in sync. Every
 * acknowledged event is stored once, at its offset, and the replicas are equal. A killed, paused or
 * isolated node that kept its brokers has copied at most one segment per changed partition.
 *
 * <h2>Faults of the bucket</h2>
 *
 * <p>The bucket is slow, full or emptied, has a flipped bit, or gets a second server. The fault is
 * never repaired, so each {@code Incident} takes the way out that the manual gives. The status is
 * that of {@code GET /backup}, {@code durability} and the alerts' metrics, which must agree. Unless
 * the bucket is only slow, {@code backup now} must fail. Before the way out is taken, the operation
 * completes, every node is ready, and new HTTP and Kafka clients write to all partitions. At the
 * end, the status is healthy and the replicas are equal. Every acknowledged event that was not
 * given up is read, and is restored from a new restore point.
 *
 * <p>Each fault meets a backup, a restore after the loss of all disks, and one operation on nodes.
 * Those make no request to the bucket, so each meets only the fault whose state it is most likely
 * to lose:
 *
 * <ul>
 *   <li>A split meets a slow bucket, because the new groups need snapshots before the next restore
 *       point.
 *   <li>A drain meets a full bucket, because a replica moves while the journals are retained for
 *       the backup.
 *   <li>A replacement meets an emptied bucket, because replicas are rebuilt although their
 *       offloaded segments are gone.
 *   <li>A join meets a flipped bit, because the new node must learn the damage.
 *   <li>A rolling restart meets a second server, because the cluster must stay fenced, and keep its
 *       lease.
 * </ul>
 */
@NullMarked
package io.ottla.torture.matrix;

import org.jspecify.annotations.NullMarked;
