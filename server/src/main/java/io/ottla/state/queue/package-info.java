/**
 * The delivery state of queues: which events are scheduled, in flight, retrying or dead-lettered.
 * This package has no I/O, clock or threads. Each replica of a data group has one {@link
 * QueueTable}, which applies {@link QueueCommand}s. Start reading at {@link QueueState}.
 */
@NullMarked
package io.ottla.state.queue;

import org.jspecify.annotations.NullMarked;
