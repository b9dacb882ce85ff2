/**
 * The state of queues: which events are in work, waiting or dead. It has no I/O, no clock and no
 * threads. Each replica of a data group has one {@link QueueTable}, which applies {@link
 * QueueCommand}s. Read {@link QueueState} first.
 */
@NullMarked
package io.ottla.state.queue;

import org.jspecify.annotations.NullMarked;
