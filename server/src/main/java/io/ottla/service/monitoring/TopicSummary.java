package io.ottla.service.monitoring;

import io.ottla.state.metadata.Topic;
import java.util.OptionalDouble;
import java.util.OptionalLong;

/**
 * A topic in a list that has no partitions. Immutable.
 *
 * @param events the number of offsets from the first event to the end, in all partitions together;
 *     empty if a partition cannot be asked now
 * @param sizeBytes the size of the topic's files on one replica of each partition; empty as above
 * @param lag how many of its events the slowest named group has not committed; empty if no such
 *     group reads the topic, or if it is not known
 * @param publishedPerSecond the events that were published in the last interval, per second; empty
 *     if they were not measured
 * @param readPerSecond the events that were read in the last interval, per second; empty as above
 */
public record TopicSummary(
    String cluster,
    Topic topic,
    OptionalLong events,
    OptionalLong sizeBytes,
    OptionalLong lag,
    OptionalDouble publishedPerSecond,
    OptionalDouble readPerSecond) {}
