package io.ottla.service.fetch;

import java.util.List;

/**
 * The number of a topic's events by their time. Immutable.
 *
 * @param sinceMs the beginning of the first bucket, in milliseconds since the epoch
 * @param untilMs the end of the last bucket, exclusive. This bucket may be shorter than the others
 * @param bucketMs the length of a bucket
 * @param counts the number of events in each bucket
 */
public record Volume(String topic, long sinceMs, long untilMs, long bucketMs, List<Long> counts) {}
