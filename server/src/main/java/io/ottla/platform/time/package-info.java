/**
 * The clock that decides which data is old enough to be deleted. The {@link
 * io.ottla.platform.time.GuardedClock} follows the monotonic clock and believes the wall clock only
 * slowly. A {@link io.ottla.platform.time.ClockFile} keeps its state from one process to the next.
 * Called by the life cycle, which owns one clock per cluster, and by the consumer groups. Any
 * thread may call; this package has no threads of its own.
 */
@NullMarked
package io.ottla.platform.time;

import org.jspecify.annotations.NullMarked;
