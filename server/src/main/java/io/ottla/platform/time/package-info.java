/**
 * The clocks of a cluster. {@link io.ottla.platform.time.GuardedClock} measures ages with the
 * monotonic clock, and provides the wall clock for due times and timestamps. {@link
 * io.ottla.platform.time.ClockFile} persists its state across restarts.
 *
 * <p>Used by the cluster runtime, which owns one clock per cluster, and by consumer groups. Any
 * thread may call this package; it starts no threads.
 */
@NullMarked
package io.ottla.platform.time;

import org.jspecify.annotations.NullMarked;
