/**
 * Stateless partition reads without a consumer, starting from an offset, a timestamp or either end
 * of the log. Called by {@code http} and {@code kafka} on request threads.
 *
 * <p>Kafka reads wait until each group with a local leader has confirmed its leadership after the
 * request arrived. A deposed leader discovers the new term in this exchange, and returns {@code
 * NOT_LEADER_OR_FOLLOWER} or {@code NOT_COORDINATOR}. If confirmation times out, the connection is
 * closed. A fetch confirms only the groups that it reads, and does so after its wait for records.
 * It returns {@code NOT_LEADER_OR_FOLLOWER} for a group that is not confirmed.
 *
 * <p>An error that reports appended events needs no confirmation, and is never replaced by a
 * leadership error.
 */
@NullMarked
package io.ottla.service.fetch;

import org.jspecify.annotations.NullMarked;
