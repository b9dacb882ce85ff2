/**
 * Handlers for the Kafka APIs that read partitions: Fetch, ListOffsets, DescribeProducers and
 * OffsetForLeaderEpoch. They run on the connection's threads.
 */
@NullMarked
package io.ottla.kafka.handler.fetch;

import org.jspecify.annotations.NullMarked;
