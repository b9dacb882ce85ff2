/**
 * Clients that consume events. {@link io.ottla.client.consumer.OttlaConsumer} is a consumer group
 * member, {@link io.ottla.client.consumer.OttlaReader} reads a partition from any offset, and
 * {@link io.ottla.client.consumer.OttlaWorker} processes a queue.
 *
 * <p>{@code OttlaConsumer} polls as a {@code GroupMember}, whose {@code RequestThread} sends polls,
 * commits and heartbeats sequentially. A {@code Position} says how much of a page the application
 * has received, and {@code Committer} commits it with that page's cursor. {@code GroupSession}
 * tells whether the rest of a page, and the page ahead, may be processed.
 */
@NullMarked
package io.ottla.client.consumer;

import org.jspecify.annotations.NullMarked;
