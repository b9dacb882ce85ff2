/**
 * The runtime of the consumer group coordinators. It runs operations on the group state, replicates
 * the resulting records and expires sessions. This package also registers and looks up consumers.
 * Called by the consumer services on request threads; one timer thread drives timeouts.
 *
 * <p>Joins, polls and commits use the same write path as events. {@code HttpGroupCoordinator}
 * evaluates the request against the group's state and returns the records to write. {@code
 * CoordinatorRuntime} submits them to the accumulator of the group's {@code __consumer_offsets}
 * partition, and {@code DataGroupStateMachine.apply} applies them to the {@code GroupTable} of
 * every replica. The response is sent once the records have been applied. Most polls write no
 * record.
 *
 * <p>If leadership changes between two steps of a poll or of a consumer's creation, the request
 * restarts, unless it has already waited for events or is five seconds old. Sessions are checked
 * every 250 ms. All groups are checked every 30 s and whenever the topics change, so new partitions
 * are assigned without a client request.
 */
@NullMarked
package io.ottla.service.coordinator;

import org.jspecify.annotations.NullMarked;
