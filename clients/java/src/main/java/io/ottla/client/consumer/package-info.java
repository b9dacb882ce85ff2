/**
 * Clients that consume events. {@link io.ottla.client.consumer.OttlaConsumer} is a consumer group
 * member, {@link io.ottla.client.consumer.OttlaReader} reads a partition from any offset, and
 * {@link io.ottla.client.consumer.OttlaWorker} processes a queue.
 */
@NullMarked
package io.ottla.client.consumer;

import org.jspecify.annotations.NullMarked;
