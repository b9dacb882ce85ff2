/**
 * The producer client. {@link io.ottla.client.producer.OttlaProducer} buffers records per topic.
 * Each topic with buffered records has up to five sender threads, with one request in flight each.
 */
@NullMarked
package io.ottla.client.producer;

import org.jspecify.annotations.NullMarked;
