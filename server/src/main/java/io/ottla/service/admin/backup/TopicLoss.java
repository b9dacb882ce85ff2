package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.archive.EventRange;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * What restored topics lack. The counts are upper bounds, and empty if none is known. Immutable.
 *
 * @param ranges the offsets that are known to be missing, because they were written after the
 *     restore point or are damaged. They have the topics' names in the backup
 * @param events those in the ranges, and in the Kafka transactions that the restore has aborted
 * @param jobs the unfinished jobs and dead letters that do not return to their queues, counted once
 *     for each queue
 */
public record TopicLoss(List<EventRange> ranges, OptionalLong events, OptionalLong jobs) {
  static final TopicLoss NONE = new TopicLoss(List.of(), OptionalLong.of(0), OptionalLong.of(0));

  public TopicLoss {
    ranges = EventRange.merge(ranges);
  }

  TopicLoss plus(TopicLoss other) {
    return new TopicLoss(
        Stream.concat(ranges.stream(), other.ranges.stream()).toList(),
        sum(events, other.events),
        sum(jobs, other.jobs));
  }

  private static OptionalLong sum(OptionalLong left, OptionalLong right) {
    return left.isPresent() && right.isPresent()
        ? OptionalLong.of(left.getAsLong() + right.getAsLong())
        : OptionalLong.empty();
  }
}
