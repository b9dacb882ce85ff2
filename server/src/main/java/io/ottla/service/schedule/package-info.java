/**
 * Schedules: their definitions, their times, and the task that publishes their events. HTTP
 * handlers, manifests and monitoring call {@link io.ottla.service.schedule.Schedules} on the
 * request's thread. {@link io.ottla.service.schedule.Scheduler} has its own threads.
 */
@NullMarked
package io.ottla.service.schedule;

import org.jspecify.annotations.NullMarked;
