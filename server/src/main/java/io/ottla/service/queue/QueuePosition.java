package io.ottla.service.queue;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The first event of a page, in a list of a queue's events by topic name, partition and offset. It
 * remains valid when the queue gains or loses topics or partitions. Immutable.
 */
public record QueuePosition(String topic, int partition, long offset) {
  /** The position before all events. */
  public static final QueuePosition START = new QueuePosition("", 0, 0);

  private static final Pattern KEY = Pattern.compile("([^/]+)/(\\d{1,9})/(\\d{1,18})");
  private static final Comparator<QueuePosition> BY_PARTITION =
      Comparator.comparing(QueuePosition::topic).thenComparingInt(QueuePosition::partition);

  /** Returns the position of an offset in a partition. */
  public static QueuePosition of(QueuePartition partition, long offset) {
    return new QueuePosition(partition.topic().name(), partition.key().partition(), offset);
  }

  /** Parses a {@link #key}, or returns empty if it is invalid. */
  public static Optional<QueuePosition> parse(String key) {
    Matcher parts = KEY.matcher(key);
    return parts.matches()
        ? Optional.of(
            new QueuePosition(
                parts.group(1), Integer.parseInt(parts.group(2)), Long.parseLong(parts.group(3))))
        : Optional.empty();
  }

  /** Returns this position as the key of a page. */
  public String key() {
    return topic + "/" + partition + "/" + offset;
  }

  /** Returns the partitions of a queue from this position's on, in the order of the list. */
  public List<QueuePartition> remainingPartitions(ServedQueue queue) {
    return queue.partitions().stream()
        .filter(candidate -> BY_PARTITION.compare(of(candidate, 0), this) >= 0)
        .sorted(Comparator.comparing(candidate -> of(candidate, 0), BY_PARTITION))
        .toList();
  }

  /** Returns the first offset of the page in one of the {@link #remainingPartitions}. */
  public long firstOffsetIn(QueuePartition remaining) {
    return BY_PARTITION.compare(of(remaining, 0), this) == 0 ? offset : 0;
  }
}
