/**
 * Building blocks for long-running background work. A {@link io.ottla.platform.concurrent.Loop}
 * runs on a dedicated thread that survives failed iterations. A {@link
 * io.ottla.platform.concurrent.RecurringTask} is a loop with a delay between runs, which is
 * extended while its {@link io.ottla.platform.concurrent.IdleTracker} is idle.
 *
 * <p>The owner of the work starts and stops these; they do not depend on what the work does.
 */
@NullMarked
package io.ottla.platform.concurrent;

import org.jspecify.annotations.NullMarked;
