/**
 * The clock used for retention and expiry. {@link io.ottla.platform.time.GuardedClock} follows the
 * monotonic clock, and trusts the wall clock only after a confirmation period. {@link
 * io.ottla.platform.time.ClockFile} persists its state across restarts.
 *
 * <p>Used by the cluster runtime, which owns one clock per cluster, and by consumer groups. Any
 * thread may call this package; it starts no threads.
 */
@NullMarked
package io.ottla.platform.time;

import org.jspecify.annotations.NullMarked;
