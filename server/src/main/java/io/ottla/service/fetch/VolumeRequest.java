package io.ottla.service.fetch;

import io.ottla.state.group.model.StartFrom;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A request for a histogram of a topic's events over time. Immutable.
 *
 * @param partition the partition to count; empty for all partitions
 * @param since the inclusive start; {@code Earliest} means the timestamp of the topic's first event
 * @param until the exclusive end; {@code Latest} means now
 * @param buckets the maximum number of buckets
 */
public record VolumeRequest(
    Optional<String> cluster,
    String topic,
    OptionalInt partition,
    StartFrom since,
    StartFrom until,
    int buckets) {}
