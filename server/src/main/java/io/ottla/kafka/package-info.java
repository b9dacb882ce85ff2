/**
 * The Kafka protocol adapter: translates requests into service calls, and their results into
 * responses. {@code kafka.server} accepts connections and dispatches to {@code kafka.handler}. Used
 * only by the {@code server} layer.
 */
@NullMarked
package io.ottla.kafka;

import org.jspecify.annotations.NullMarked;
