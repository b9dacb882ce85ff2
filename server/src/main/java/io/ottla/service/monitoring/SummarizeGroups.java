package io.ottla.service.monitoring;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.DescribeConsumerGroups;
import io.ottla.service.consumer.DescribeConsumerGroups.Which;
import io.ottla.service.consumer.GroupDescription.Summary;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.monitoring.history.ClusterActivity;
import io.ottla.service.monitoring.history.LastHour;
import io.ottla.state.group.model.Group;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;

/** Describes consumer groups by sums, for lists of thousands. Reads no file. Thread-safe. */
public final class SummarizeGroups {
  private static final int RECENT_INTERVALS = 18;

  private final TopicDirectory directory;
  private final DescribeConsumerGroups groups;
  private final LagTimes lagTimes;
  private final LastHour lastHour;

  /** Creates the use case for a caller who sees what this directory covers. */
  public SummarizeGroups(
      TopicDirectory directory,
      DescribeConsumerGroups groups,
      LagTimes lagTimes,
      LastHour lastHour) {
    this.directory = directory;
    this.groups = groups;
    this.lagTimes = lagTimes;
    this.lastHour = lastHour;
  }

  /**
   * A consumer group with the sum of its progress. Immutable.
   *
   * @param topics the names of the topics that its members read or in which it has a commit, sorted
   * @param lag the number of their events that it has not committed; empty if a partition cannot be
   *     asked now
   * @param lagMs the age of the oldest such event when it was last measured; empty if it was not
   * @param recentLags the lags that were measured in the last three minutes, the oldest first. Only
   *     the sum of all topics is measured, so there are none if a topic is left out
   * @param idleMs see {@link Group#idleMs}
   */
  public record GroupSummary(
      Summary summary,
      List<String> topics,
      OptionalLong lag,
      OptionalLong lagMs,
      List<Long> recentLags,
      long idleMs) {}

  /**
   * Returns the groups of the named cluster, or of all clusters, by cluster and name.
   *
   * @param topic if present, only the groups of this topic are returned, with their lags in it
   */
  public ServiceResult<List<GroupSummary>> all(
      Optional<String> cluster, Which which, Optional<String> topic) {
    return groups
        .list(cluster, which, one -> summarizer(one, topic))
        .then(
            all ->
                ServiceResult.ok(
                    all.stream()
                        .filter(one -> topic.isEmpty() || !one.topics().isEmpty())
                        .toList()));
  }

  private Function<Group, GroupSummary> summarizer(
      ServingCluster cluster, Optional<String> wanted) {
    GroupLags lags = new GroupLags(cluster);
    List<ClusterActivity> recent = recent(cluster);
    return group -> {
      Map<String, OptionalLong> byTopic = lags.of(group);
      boolean isPartial =
          byTopic
              .keySet()
              .removeIf(
                  topic ->
                      !wanted.orElse(topic).equals(topic)
                          || !directory
                              .authorization()
                              .allowsTopicInGroup(cluster.name(), topic, group.name()));
      return new GroupSummary(
          DescribeConsumerGroups.summary(cluster, group),
          List.copyOf(byTopic.keySet()),
          GroupLags.sum(byTopic.values()),
          group.isImplicit() ? OptionalLong.empty() : lagMs(cluster, group, byTopic),
          isPartial
              ? List.of()
              : recent.stream().flatMap(one -> one.lag(group.name()).stream()).toList(),
          group.idleMs(cluster.clock().wallMs()));
    };
  }

  private List<ClusterActivity> recent(ServingCluster cluster) {
    var intervals = lastHour.measured().intervals();
    return intervals.stream()
        .skip(Math.max(0, intervals.size() - RECENT_INTERVALS))
        .flatMap(interval -> interval.flatMap(one -> one.of(cluster.id())).stream())
        .toList();
  }

  private OptionalLong lagMs(ServingCluster cluster, Group group, Map<String, OptionalLong> lags) {
    return lags.entrySet().stream()
        .map(
            lag ->
                lag.getValue().equals(OptionalLong.of(0))
                    ? OptionalLong.of(0)
                    : lagTimes.lagMs(cluster, group.name(), lag.getKey()))
        .flatMapToLong(OptionalLong::stream)
        .max();
  }
}
