/**
 * The coordinator logic of consumer groups. A coordinator turns a request into records and a
 * response, and {@link io.ottla.state.group.model.GroupTable} applies the committed records. Uses
 * no clock, disk or threads; {@code service.coordinator} drives it.
 *
 * <p>The coordinator of HTTP groups follows these rules:
 *
 * <ul>
 *   <li>A request to commit the current position fails with {@code 409 position_lost} if the
 *       coordinator no longer has that position.
 *   <li>A decision may depend on unapplied decisions, but a response exposes only applied state. A
 *       poll returns the applied assignment, and no events from a partition that the member is
 *       about to lose.
 *   <li>A rejected proposal also rolls back the in-memory effects of its decisions: changed
 *       positions, started polls and ended sessions. While the owner and the coordinator stay the
 *       same, a position therefore changes only through delivered events, a new poll or a seek.
 *   <li>During a rebalance, the previous owner stays on record until it releases the partition. The
 *       release is recorded before the new assignment, so no prefix of the log has two owners.
 *   <li>If a response that listed a partition under {@code revoking} is lost, the repeated poll
 *       releases it. Its next owner gets the events that were not committed.
 * </ul>
 */
@NullMarked
package io.ottla.state.group;

import org.jspecify.annotations.NullMarked;
