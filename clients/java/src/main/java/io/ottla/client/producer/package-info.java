/**
 * Publishing: {@link io.ottla.client.producer.OttlaProducer} queues records by topic. One thread
 * for each busy topic sends them, one request after the other.
 */
@NullMarked
package io.ottla.client.producer;

import org.jspecify.annotations.NullMarked;
