/**
 * The delivery state of queues: which events are scheduled, in flight, retrying or dead-lettered.
 * This package has no I/O, clock or threads. Each replica of a data group has one {@link
 * QueueTable}, which applies {@link QueueCommand}s. Start reading at {@link QueueState}.
 *
 * <p>The commands follow these rules:
 *
 * <ul>
 *   <li>Each entry includes the queue's settings, so a change takes effect immediately without
 *       reconciliation. Start offsets are stored in the metadata, so {@code latest} means the same
 *       offset after a crash.
 *   <li>A delay is part of its append command. With a separate command, a take in the same proposal
 *       could run between the two. That command would also depend on whether the append was a
 *       duplicate.
 *   <li>A lease token lists its offsets. A retried take has the same lease but may return fewer
 *       events, and its worker must not acknowledge the others.
 *   <li>Each state changes to feature level 2 by a command of its own ({@code Upgrade}), so its
 *       level travels with checkpoints, splits and restores. {@code LegacyState} has what only the
 *       earlier commands need, and {@code LegacyReplayTest} pins their results.
 * </ul>
 */
@NullMarked
package io.ottla.state.queue;

import org.jspecify.annotations.NullMarked;
