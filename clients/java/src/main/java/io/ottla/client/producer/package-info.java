/**
 * The producer client. {@link io.ottla.client.producer.OttlaProducer} buffers records per topic.
 * Each topic with buffered records has a sender thread, with one request in flight at a time.
 */
@NullMarked
package io.ottla.client.producer;

import org.jspecify.annotations.NullMarked;
