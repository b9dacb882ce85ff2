/** Handlers for the Kafka APIs that discover brokers, topics and coordinators. */
@NullMarked
package io.ottla.kafka.handler.cluster;

import org.jspecify.annotations.NullMarked;
