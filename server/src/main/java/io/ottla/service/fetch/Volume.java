package io.ottla.service.fetch;

import java.util.List;

/**
 * A histogram of a topic's events over time. Immutable.
 *
 * @param sinceMs the inclusive start of the first bucket, in epoch milliseconds
 * @param untilMs the exclusive end of the last bucket, which may be shorter than the others
 * @param bucketMs the bucket width
 * @param counts the approximate number of events in each bucket
 */
public record Volume(String topic, long sinceMs, long untilMs, long bucketMs, List<Long> counts) {}
