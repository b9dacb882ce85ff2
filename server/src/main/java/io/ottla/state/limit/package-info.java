/**
 * The limits on replicated state: the kinds of state that clients can grow, the limit of each, and
 * the rule that shares a limit among its holders. See decision 62.
 *
 * <p>State machines check the limits on their apply threads. This package starts no threads.
 *
 * <p>The metadata leader raises no limit while one of the cluster's nodes is unreachable. {@code
 * Reconciler} copies the limits to each data group, where they are checkpointed and inherited by
 * splits. A rejected command has no effect, and returns a {@code LimitExceeded}.
 *
 * <p>Consumer groups are checked against the applied state and the pending decisions. The
 * coordinator's entries are bound to its term, so no other node can race with it. Offsets in a
 * Kafka transaction are checked when they are sent, because a commit cannot be rejected.
 *
 * <p>One token can use many queues or topics. Queue state is therefore divided by owner first, and
 * scheduled events have a reserve for each topic. Partitions have no shares: only operators can
 * create them, and a share would not protect against a principal that may delete any topic.
 *
 * <p>The outbox must hold the largest transaction, so it has a minimum size. The replicas of a
 * group in one process share its entries, and the minimum is deducted from the other limits, up to
 * half of their memory. With a heap below 256 MiB, full outboxes can exceed the budget.
 */
@NullMarked
package io.ottla.state.limit;

import org.jspecify.annotations.NullMarked;
