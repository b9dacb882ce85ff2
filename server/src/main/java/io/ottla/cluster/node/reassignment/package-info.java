/**
 * Transfers a broker directory, including its Raft state, to another node: either while the cluster
 * is online, or when a standalone server is migrated to multiple nodes.
 *
 * <h2>Steps of a reassignment</h2>
 *
 * <ol>
 *   <li>The controller submits {@code BeginReassignment} if all three brokers of the cell are in
 *       sync.
 *   <li>The target copies at 80 MiB/s while the broker runs, until a pass transfers less than 256
 *       MiB. After a crash, it skips identical chunks.
 *   <li>The target submits {@code BeginHandover}.
 *   <li>The source stops the broker, records this in {@code cluster.json}, and provides the final
 *       file list. A crash cancels the reassignment.
 *   <li>The target copies the rest, fsyncs the copy, and renames it to {@code arrived}.
 *   <li>The target submits {@code FinishReassignment}, which is the commit point. It is rejected
 *       after a cancellation.
 *   <li>The target writes the copy's identity, renames it into place, and starts the broker.
 *   <li>The source deletes its directory once the broker is in sync on the target.
 * </ol>
 *
 * <p>The controller ({@code PlacementController}) cancels a reassignment if either node has been
 * unreachable or has applied no view for ten seconds, or if the target is draining or short of
 * space. It also cancels a handover if the cell needs the stopped broker, or after five minutes.
 *
 * <p>The name of a link between two brokers includes both assignments, which fences a broker at its
 * previous location. Each node fsyncs its view of the assignments before it acts on it.
 */
@NullMarked
package io.ottla.cluster.node.reassignment;

import org.jspecify.annotations.NullMarked;
