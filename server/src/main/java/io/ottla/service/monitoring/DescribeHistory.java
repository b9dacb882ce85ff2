package io.ottla.service.monitoring;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.consumer.offset.DescribeOffsets;
import io.ottla.service.coordinator.GroupAuthorization;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.monitoring.history.ActivityHistory;
import io.ottla.service.monitoring.history.ClusterActivity;
import io.ottla.service.monitoring.history.GroupSample;
import io.ottla.service.monitoring.history.TrafficSample;
import io.ottla.state.group.model.Group;
import io.ottla.state.metadata.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Returns the last hour of traffic for a cluster or topic, or of progress for a consumer group.
 * Thread-safe.
 */
public final class DescribeHistory {
  private final TopicResolver resolver;

  private final ActivityHistory activityHistory;

  /** Creates the service for one principal, whose permissions are enforced by the resolver. */
  public DescribeHistory(TopicResolver resolver, ActivityHistory activityHistory) {
    this.resolver = resolver;

    this.activityHistory = activityHistory;
  }

  /**
   * A time series covering the last hour.
   *
   * @param untilMs the end of the last interval, in epoch milliseconds
   * @param intervals one value per interval, oldest first; empty where unknown
   */
  public record History<T>(long untilMs, List<Optional<T>> intervals) {}

  /**
   * The progress of a consumer group in the last hour. Each list is like that of a {@link History}.
   *
   * @param lag the total lag at the end of each interval
   * @param published the number of events that were published to the group's present topics
   * @param consumed the number of offsets by which its committed offsets advanced
   */
  public record GroupHistory(
      long untilMs,
      List<Optional<Long>> lag,
      List<Optional<Long>> published,
      List<Optional<Long>> consumed) {}

  /** Returns the combined traffic of the cluster's topics that the principal may see. */
  public History<TrafficSample> clusterTraffic(Optional<String> cluster) {
    ServingCluster servingCluster = resolver.cluster(cluster);
    return buildHistory(servingCluster, visibleTraffic(servingCluster));
  }

  private Function<ClusterActivity, Optional<TrafficSample>> visibleTraffic(
      ServingCluster cluster) {
    AuthorizationContext authorization = resolver.authorization();
    if (authorization.isUnlimited()) {
      return ClusterActivity::total;
    }
    Set<UUID> visibleTopicIds =
        cluster.view().topics().stream()
            .filter(topic -> authorization.allowsTopic(cluster.name(), topic.name()))
            .map(topic -> topic.id())
            .collect(Collectors.toSet());
    return activity -> activity.ofTopics(visibleTopicIds::contains);
  }

  /** Returns the traffic of a topic. */
  public History<TrafficSample> topicTraffic(Optional<String> cluster, String topic) {
    TopicResolver.TopicRef topicRef = resolver.topic(cluster, topic);
    return buildHistory(topicRef.cluster(), activity -> activity.ofTopic(topicRef.topic().id()));
  }

  /**
   * Returns a group's progress. All values are empty unless the principal may see all of the
   * group's topics.
   */
  public GroupHistory groupProgress(Optional<String> clusterName, String groupName) {
    ServingCluster cluster = resolver.cluster(clusterName);
    var authorization = GroupAuthorization.of(resolver.authorization(), cluster, groupName);
    authorization.check();
    Group group = LeaderRetry.call(cluster, () -> findGroup(cluster, groupName));
    // Only the totals over all topics are recorded, so they cannot be filtered by permission.
    List<String> topics = List.copyOf(new GroupLags(cluster).topicsOf(group));
    boolean isAuthorized = authorization.allowsTopics(topics);
    Set<UUID> topicIds =
        topics.stream()
            .flatMap(name -> cluster.view().topic(name).stream())
            .map(Topic::id)
            .collect(Collectors.toSet());
    History<ClusterActivity> history =
        buildHistory(cluster, activity -> Optional.of(activity).filter(_ -> isAuthorized));
    List<Optional<Long>> lag = new ArrayList<>();
    List<Optional<Long>> published = new ArrayList<>();
    List<Optional<Long>> consumed = new ArrayList<>();
    Optional<GroupSample> previous = Optional.empty();
    for (Optional<ClusterActivity> activity : history.intervals()) {
      Optional<GroupSample> sample = activity.flatMap(found -> found.ofGroup(group.name()));
      lag.add(sample.map(GroupSample::lag));
      published.add(
          activity
              .flatMap(found -> found.ofTopics(topicIds::contains))
              .map(TrafficSample::publishedEvents));
      consumed.add(previous.flatMap(earlier -> sample.flatMap(now -> now.committedSince(earlier))));
      previous = sample;
    }
    return new GroupHistory(history.untilMs(), lag, published, consumed);
  }

  private static Group findGroup(ServingCluster cluster, String name) {
    return GroupCoordinators.dataGroupOf(cluster, name)
        .consumerGroup(name)
        .orElseThrow(() -> DescribeOffsets.groupNotFound(cluster, name).exception());
  }

  private <T> History<T> buildHistory(
      ServingCluster cluster, Function<ClusterActivity, Optional<T>> metric) {
    ActivityHistory.Snapshot snapshot = activityHistory.snapshot();
    return new History<>(
        snapshot.untilMs(),
        snapshot.intervals().stream()
            .map(interval ->
                interval.flatMap(sample -> sample.activityOf(cluster.id())).flatMap(metric))
            .toList());
  }
}
