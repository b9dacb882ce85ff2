package io.ottla.cluster.backup.archive;

import io.ottla.state.metadata.BackupDamage.OffsetRange;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Consecutive offsets of a partition, as they are shown to an operator. Immutable.
 *
 * @param topic the name, or the id if the topic has been deleted
 * @param lastOffset inclusive
 */
public record EventRange(String topic, int partition, long firstOffset, long lastOffset) {
  private static final int MAX_DESCRIBED = 20;

  /** Returns a range under the name of its topic. */
  public static EventRange of(OffsetRange range, ClusterView view) {
    return new EventRange(
        view.topic(range.topicId()).map(Topic::name).orElse(range.topicId().toString()),
        range.partition(),
        range.firstOffset(),
        range.nextOffset() - 1);
  }

  /** Names the first ranges for an error message, and counts the others. */
  public static String describe(List<EventRange> ranges) {
    int others = ranges.size() - MAX_DESCRIBED;
    return ranges.stream()
        .limit(MAX_DESCRIBED)
        .map(range ->
            "offsets %s to %s of partition %s of topic %s"
                .formatted(range.firstOffset, range.lastOffset, range.partition, range.topic))
        .collect(
            Collectors.joining(", ", "", others > 0 ? ", and " + others + " more ranges" : ""));
  }

  /** Returns the ranges in ascending order, with adjacent ones merged. */
  public static List<EventRange> merge(List<EventRange> ranges) {
    List<EventRange> sorted = new ArrayList<>(ranges);
    sorted.sort(
        Comparator.comparing(EventRange::topic)
            .thenComparingInt(EventRange::partition)
            .thenComparingLong(EventRange::firstOffset));
    List<EventRange> merged = new ArrayList<>();
    for (EventRange range : sorted) {
      long firstOffset =
          !merged.isEmpty() && merged.getLast().precedes(range)
              ? merged.removeLast().firstOffset
              : range.firstOffset;
      merged.add(new EventRange(range.topic, range.partition, firstOffset, range.lastOffset));
    }
    return List.copyOf(merged);
  }

  private boolean precedes(EventRange next) {
    return topic.equals(next.topic)
        && partition == next.partition
        && lastOffset + 1 == next.firstOffset;
  }
}
