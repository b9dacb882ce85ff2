package io.ottla.service.monitoring.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The traffic and consumer lag of a cluster during one interval. Immutable.
 *
 * <p>Per-topic traffic and per-group lag are called details. They are dropped from old intervals
 * when the history exceeds its memory limit.
 */
public final class ClusterActivity {
  private static final int TOPIC_COLUMNS = 4;
  private static final int GROUP_COLUMNS = 3;

  private final Optional<TrafficSample> total;
  private final boolean isComplete;
  private final PackedRows<UUID> topics;
  private final PackedRows<String> groups;

  private ClusterActivity(
      Optional<TrafficSample> total,
      boolean isComplete,
      PackedRows<UUID> topics,
      PackedRows<String> groups) {
    this.total = total;
    this.isComplete = isComplete;
    this.topics = topics;
    this.groups = groups;
  }

  /**
   * Creates the activity of a cluster.
   *
   * @param total the traffic of all topics; empty if unknown
   * @param isComplete whether {@code topics} contains every topic that had traffic
   * @param topics the traffic by topic id; topics without traffic may be omitted
   * @param groups the progress of each consumer group at the end of the interval
   * @param previous the activity in the previous interval, if any, whose key lists are reused to
   *     save memory
   */
  public static ClusterActivity of(
      Optional<TrafficSample> total,
      boolean isComplete,
      Map<UUID, TrafficSample> topics,
      Map<String, GroupSample> groups,
      Optional<ClusterActivity> previous) {
    List<UUID> activeTopics = new ArrayList<>();
    topics.forEach((topic, traffic) -> {
      if (!traffic.equals(TrafficSample.ZERO)) {
        activeTopics.add(topic);
      }
    });
    activeTopics.sort(null);
    return new ClusterActivity(
        total,
        isComplete,
        PackedRows.of(
            activeTopics,
            TOPIC_COLUMNS,
            topic -> toRow(topics.get(topic)),
            previous.map(activity -> activity.topics).orElse(PackedRows.empty())),
        PackedRows.of(
            groups.keySet().stream().sorted().toList(),
            GROUP_COLUMNS,
            group -> toRow(groups.get(group)),
            previous.map(activity -> activity.groups).orElse(PackedRows.empty())));
  }

  private static long[] toRow(TrafficSample traffic) {
    return new long[] {
      traffic.publishedEvents(), traffic.publishedBytes(), traffic.readEvents(), traffic.readBytes()
    };
  }

  private static long[] toRow(GroupSample group) {
    return new long[] {group.lag(), group.partitions(), group.committed()};
  }

  private static TrafficSample fromRow(long[] row) {
    return new TrafficSample(row[0], row[1], row[2], row[3]);
  }

  /** Returns a copy that has only the total traffic. */
  ClusterActivity withoutDetails() {
    return new ClusterActivity(total, false, PackedRows.empty(), PackedRows.empty());
  }

  /** Returns the estimated heap size of the details. */
  int detailBytes() {
    return topics.sizeBytes() + groups.sizeBytes();
  }

  /** Returns the traffic of all topics; empty if it is not known. */
  public Optional<TrafficSample> total() {
    return total;
  }

  /** Returns the traffic of one topic; empty if it is not known. */
  public Optional<TrafficSample> ofTopic(UUID topic) {
    return topics.row(topic).map(ClusterActivity::fromRow).or(this::zeroIfComplete);
  }

  private Optional<TrafficSample> zeroIfComplete() {
    return isComplete ? Optional.of(TrafficSample.ZERO) : Optional.empty();
  }

  /** Returns the combined traffic of the matching topics; empty if it is not known. */
  public Optional<TrafficSample> ofTopics(Predicate<UUID> topicFilter) {
    if (!isComplete) {
      return Optional.empty();
    }
    List<TrafficSample> selected = new ArrayList<>();
    topics.forEach((topic, row) -> {
      if (topicFilter.test(topic)) {
        selected.add(fromRow(row));
      }
    });
    return Optional.of(selected.stream().reduce(TrafficSample.ZERO, TrafficSample::plus));
  }

  /** Returns the lag of a consumer group at the end of the interval; empty if it is not known. */
  public Optional<Long> lag(String group) {
    return ofGroup(group).map(GroupSample::lag);
  }

  /** Returns a consumer group's progress at the end of the interval; empty if it is not known. */
  public Optional<GroupSample> ofGroup(String group) {
    return groups.row(group).map(row -> new GroupSample(row[0], row[1], row[2]));
  }
}
