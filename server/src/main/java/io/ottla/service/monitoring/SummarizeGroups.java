package io.ottla.service.monitoring;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.service.consumer.DescribeConsumerGroups;
import io.ottla.service.consumer.DescribeConsumerGroups.GroupFilter;
import io.ottla.service.consumer.GroupDescription.Summary;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.monitoring.history.ActivityHistory;
import io.ottla.service.monitoring.history.ClusterActivity;
import io.ottla.state.group.model.Group;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;

/**
 * Summarizes consumer groups without per-partition details, cheaply enough to list thousands. Does
 * no file I/O. Thread-safe.
 */
public final class SummarizeGroups {
  private static final int RECENT_INTERVALS = 18;

  private final TopicResolver resolver;
  private final DescribeConsumerGroups groups;
  private final TimeLagSampler timeLagSampler;
  private final ActivityHistory history;

  /** Creates the service for one principal, whose permissions are enforced by the resolver. */
  public SummarizeGroups(
      TopicResolver resolver,
      DescribeConsumerGroups groups,
      TimeLagSampler timeLagSampler,
      ActivityHistory history) {
    this.resolver = resolver;
    this.groups = groups;
    this.timeLagSampler = timeLagSampler;
    this.history = history;
  }

  /**
   * A consumer group and its total lag. Immutable.
   *
   * @param topics the sorted names of the topics that it subscribes to or has committed offsets in
   * @param lag the total lag in these topics, in events; empty if it is unknown
   * @param lagMs the age of the oldest uncommitted event at the last measurement; empty if not
   *     measured
   * @param recentLags the lag samples of the last three minutes, oldest first. Empty if any topic
   *     was filtered out, because only the total over all topics is recorded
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
   * Lists the groups of one cluster, or of all clusters if none is given, sorted by cluster and
   * name.
   *
   * @param topic if present, restricts both the groups and their lag to this topic
   */
  public List<GroupSummary> list(
      Optional<String> cluster, GroupFilter filter, Optional<String> topic) {
    return groups
        .list(cluster, filter, servingCluster -> summarizer(servingCluster, topic))
        .stream()
        .filter(summary -> topic.isEmpty() || !summary.topics().isEmpty())
        .toList();
  }

  private Function<Group, GroupSummary> summarizer(
      ServingCluster cluster, Optional<String> topicFilter) {
    GroupLags lags = new GroupLags(cluster);
    List<ClusterActivity> recentActivity = recentActivity(cluster);
    return group -> {
      Set<String> topics = lags.topicsOf(group);
      boolean isPartial =
          topics.removeIf(topic ->
              !topicFilter.orElse(topic).equals(topic)
                  || !GroupAuthorization.of(resolver.authorization(), cluster, group)
                      .allowsTopic(topic));
      Map<String, OptionalLong> byTopic = lags.lagByTopic(group);
      byTopic.keySet().retainAll(topics);
      return new GroupSummary(
          DescribeConsumerGroups.summary(cluster, group),
          List.copyOf(topics),
          GroupLags.sum(byTopic, topics),
          group.isImplicit() ? OptionalLong.empty() : maxLagMs(cluster, group, byTopic),
          isPartial
              ? List.of()
              : recentActivity.stream()
                  .flatMap(activity -> activity.lag(group.name()).stream())
                  .toList(),
          group.idleMs(cluster.clock().millis()));
    };
  }

  private List<ClusterActivity> recentActivity(ServingCluster cluster) {
    var intervals = history.snapshot().intervals();
    return intervals.stream()
        .skip(Math.max(0, intervals.size() - RECENT_INTERVALS))
        .flatMap(interval -> interval.flatMap(sample -> sample.activityOf(cluster.id())).stream())
        .toList();
  }

  private OptionalLong maxLagMs(
      ServingCluster cluster, Group group, Map<String, OptionalLong> lags) {
    List<OptionalLong> ages =
        lags.entrySet().stream()
            .map(lag ->
                lag.getValue().equals(OptionalLong.of(0))
                    ? OptionalLong.of(0)
                    : timeLagSampler.lagMs(cluster, group.name(), lag.getKey()))
            .toList();
    return ages.contains(OptionalLong.empty())
        ? OptionalLong.empty()
        : ages.stream().mapToLong(OptionalLong::getAsLong).max();
  }
}
