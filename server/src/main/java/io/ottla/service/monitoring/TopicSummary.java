package io.ottla.service.monitoring;

import io.ottla.state.metadata.Topic;
import java.util.OptionalDouble;
import java.util.OptionalLong;

/**
 * Aggregate statistics of a topic, without per-partition details. Immutable.
 *
 * @param events the end offset minus the start offset, summed over all partitions; empty if a
 *     partition is unavailable
 * @param sizeBytes the size on disk, counting one replica per partition; empty if a partition is
 *     unavailable
 * @param idBytes likewise for the event ids, which are not part of {@code sizeBytes}
 * @param lag the lag of the slowest named consumer group; empty if unknown or if no such group
 *     reads the topic
 * @param publishedPerSecond the rate of published events in the last interval; empty if not
 *     measured
 * @param readPerSecond the rate of events read in the last interval; empty if not measured
 */
public record TopicSummary(
    String cluster,
    Topic topic,
    OptionalLong events,
    OptionalLong sizeBytes,
    OptionalLong idBytes,
    OptionalLong lag,
    OptionalDouble publishedPerSecond,
    OptionalDouble readPerSecond) {}
