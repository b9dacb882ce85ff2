/**
 * Schedules: their definitions, their times, and the task that publishes their events. HTTP
 * handlers, manifests and monitoring call {@link io.ottla.service.schedule.Schedules} on the
 * request's thread. {@link io.ottla.service.schedule.Scheduler} has its own threads.
 *
 * <p>A definition is metadata. Data group 1 has each schedule's watermark, and its leader runs
 * {@code PublishPass}, which commits each event as a transaction. {@code ScheduleProgress} states
 * the invariant. The partition's group sends the offset back through its own outbox, so a
 * description shows the last event a moment after it is readable.
 */
@NullMarked
package io.ottla.service.schedule;

import org.jspecify.annotations.NullMarked;
