/**
 * The replicated state machines: cluster metadata, and the partitions, producers, consumer groups,
 * queues and transactions of a data group. Replicated state changes only when a Raft group's apply
 * thread applies a committed entry.
 */
@NullMarked
package io.ottla.state;

import org.jspecify.annotations.NullMarked;
