/**
 * Background work that lasts as long as its owner. A {@link io.ottla.loop.Loop} has a thread of its
 * own, which no failure of a turn ends. A {@link io.ottla.loop.RecurringTask} is a loop with
 * pauses, which are long while its {@link io.ottla.loop.Activity} is idle. Called by the owner of
 * the work; independent of what the work does.
 */
@NullMarked
package io.ottla.loop;

import org.jspecify.annotations.NullMarked;
