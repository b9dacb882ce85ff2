/**
 * Background work that lasts as long as its owner. A {@link io.ottla.platform.concurrent.Loop} has
 * a thread of its own, which no failure of a turn ends. A {@link
 * io.ottla.platform.concurrent.RecurringTask} is a loop with pauses, which are long while its
 * {@link io.ottla.platform.concurrent.IdleTracker} is idle. Called by the owner of the work;
 * independent of what the work does.
 */
@NullMarked
package io.ottla.platform.concurrent;

import org.jspecify.annotations.NullMarked;
