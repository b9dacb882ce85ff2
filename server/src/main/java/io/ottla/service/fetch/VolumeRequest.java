package io.ottla.service.fetch;

import io.ottla.state.group.model.StartFrom;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * A request for the number of a topic's events by their time. Immutable.
 *
 * @param partition the only partition that counts; empty for all
 * @param since the beginning; {@code Earliest} is the time of the topic's first event
 * @param until the end, exclusive; {@code Latest} is now
 * @param buckets the largest number of buckets
 */
public record VolumeRequest(
    Optional<String> cluster,
    String topic,
    OptionalInt partition,
    StartFrom since,
    StartFrom until,
    int buckets) {}
