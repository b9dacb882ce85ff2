/**
 * The transaction state of a data group: its outbox, the transactional ids that it coordinates, and
 * the open transactions that have written to it. This package has no I/O, clock or threads. See
 * decision 57.
 *
 * <p>The parts of an HTTP transaction contain the events. A consumer's offset commit is in the same
 * entry, and transactions in the same group coordinator proposal share one outbox entry. A queue
 * worker's lease is validated when the entry is applied.
 *
 * <p>The batches of a Kafka transaction are appended to their partitions immediately, and the
 * outbox carries only the commit or abort. Three rules prevent hanging and partial transactions:
 *
 * <ol>
 *   <li>A group is registered with the coordinator before its first write, so that it receives the
 *       outcome.
 *   <li>Applying the outcome fences the transaction, so late writes are rejected.
 *   <li>A group rejects a producer's next transaction until the previous one has ended in that
 *       group. The coordinator therefore needs no intermediate "ending" state, and no request waits
 *       for delivered parts to be removed from the outbox.
 * </ol>
 *
 * <p>For an offset commit, group membership is checked before and after the pending offsets are
 * stored, so a rebalance in between aborts the transaction.
 *
 * <p>In a split, a child group inherits the open transactions (decision 55). Parts that later reach
 * the parent for the child's partitions are forwarded through the parent's outbox.
 *
 * <p>A restore point includes the outboxes, so a restore completes every transaction that was
 * decided, and aborts the open ones.
 *
 * <p>Commands are encoded as JSON followed by the batches. The JSON type and field names in {@code
 * state.transaction} are therefore part of the disk format.
 */
@NullMarked
package io.ottla.state.transaction;

import org.jspecify.annotations.NullMarked;
