/**
 * Kafka's requests that read partitions: records, offsets by time, producers, and the ends of
 * leaders' epochs. Called by the threads of connections.
 */
@NullMarked
package io.ottla.kafka.handler.fetch;

import org.jspecify.annotations.NullMarked;
