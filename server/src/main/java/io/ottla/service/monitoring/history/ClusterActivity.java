package io.ottla.service.monitoring.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * What happened in a cluster during one interval. Immutable.
 *
 * <p>The details are the traffic by topic and the lags. Old intervals lose them when there are too
 * many.
 */
public final class ClusterActivity {
  private static final int COLUMNS = 4;

  private final Optional<Flow> total;
  private final boolean isWhole;
  private final PackedRows<UUID> topics;
  private final PackedRows<String> lags;

  private ClusterActivity(
      Optional<Flow> total, boolean isWhole, PackedRows<UUID> topics, PackedRows<String> lags) {
    this.total = total;
    this.isWhole = isWhole;
    this.topics = topics;
    this.lags = lags;
  }

  /**
   * Creates the activity of a cluster.
   *
   * @param total the traffic of all topics; empty if it is not known
   * @param isWhole whether every topic with traffic is in {@code topics}
   * @param topics the traffic by topic; topics without traffic may be missing
   * @param lags the lags of consumer groups at the end of the interval
   * @param before the cluster's activity in the interval before, if there is one
   */
  public static ClusterActivity of(
      Optional<Flow> total,
      boolean isWhole,
      Map<UUID, Flow> topics,
      Map<String, Long> lags,
      Optional<ClusterActivity> before) {
    List<UUID> active = new ArrayList<>();
    topics.forEach(
        (topic, flow) -> {
          if (!flow.equals(Flow.NONE)) {
            active.add(topic);
          }
        });
    active.sort(null);
    return new ClusterActivity(
        total,
        isWhole,
        PackedRows.of(
            active,
            COLUMNS,
            topic -> row(topics.get(topic)),
            before.map(one -> one.topics).orElse(PackedRows.none())),
        PackedRows.of(
            lags.keySet().stream().sorted().toList(),
            1,
            group -> new long[] {lags.get(group)},
            before.map(one -> one.lags).orElse(PackedRows.none())));
  }

  private static long[] row(Flow flow) {
    return new long[] {
      flow.publishedEvents(), flow.publishedBytes(), flow.readEvents(), flow.readBytes()
    };
  }

  private static Flow flow(long[] row) {
    return new Flow(row[0], row[1], row[2], row[3]);
  }

  /** Returns the same activity without its details. */
  ClusterActivity withoutDetails() {
    return new ClusterActivity(total, false, PackedRows.none(), PackedRows.none());
  }

  /** Returns the memory of the details. */
  int detailBytes() {
    return topics.sizeBytes() + lags.sizeBytes();
  }

  /** Returns the traffic of all topics; empty if it is not known. */
  public Optional<Flow> total() {
    return total;
  }

  /** Returns the traffic of one topic; empty if it is not known. */
  public Optional<Flow> ofTopic(UUID topic) {
    return topics.row(topic).map(ClusterActivity::flow).or(this::noneIfWhole);
  }

  private Optional<Flow> noneIfWhole() {
    return isWhole ? Optional.of(Flow.NONE) : Optional.empty();
  }

  /** Returns the traffic of some topics together; empty if it is not known. */
  public Optional<Flow> ofTopics(Predicate<UUID> isWanted) {
    if (!isWhole) {
      return Optional.empty();
    }
    List<Flow> wanted = new ArrayList<>();
    topics.forEach(
        (topic, row) -> {
          if (isWanted.test(topic)) {
            wanted.add(flow(row));
          }
        });
    return Optional.of(wanted.stream().reduce(Flow.NONE, Flow::plus));
  }

  /** Returns the lag of a consumer group at the end of the interval; empty if it is not known. */
  public Optional<Long> lag(String group) {
    return lags.row(group).map(row -> row[0]);
  }
}
