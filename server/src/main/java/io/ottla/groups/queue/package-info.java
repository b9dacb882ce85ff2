/**
 * The state of queues: which events are in work, waiting or dead. It has no I/O, no clock and no
 * threads. Each replica of a data group has one {@link QueueTable}, which applies {@link
 * QueueChange}s. Read {@link QueueState} first.
 */
@NullMarked
package io.ottla.groups.queue;

import org.jspecify.annotations.NullMarked;
