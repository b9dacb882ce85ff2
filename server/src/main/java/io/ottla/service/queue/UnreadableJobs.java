package io.ottla.service.queue;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The jobs of one partition that a request has skipped, because it could not read their events.
 * Immutable.
 *
 * @param lastOffset inclusive
 * @param count the number of jobs, since not every offset in the range is one
 */
public record UnreadableJobs(
    String topic, int partition, long firstOffset, long lastOffset, long count) {
  private static final int MAX_DESCRIBED = 20;

  /** Returns the count with one more job. */
  UnreadableJobs plus(long offset) {
    return new UnreadableJobs(
        topic, partition, Math.min(firstOffset, offset), Math.max(lastOffset, offset), count + 1);
  }

  /** Counts the jobs for an error message, and names the first ranges. */
  static String describe(List<UnreadableJobs> ranges) {
    long count = ranges.stream().mapToLong(UnreadableJobs::count).sum();
    return ranges.stream()
        .limit(MAX_DESCRIBED)
        .map(range ->
            "offsets %s to %s of %s-%s"
                .formatted(range.firstOffset, range.lastOffset, range.topic, range.partition))
        .collect(
            Collectors.joining(
                ", ",
                count + (count == 1 ? " job" : " jobs") + " could not be read (",
                ranges.size() > MAX_DESCRIBED ? ", and others)" : ")"));
  }
}
