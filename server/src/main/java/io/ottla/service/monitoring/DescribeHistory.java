package io.ottla.service.monitoring;

import io.ottla.cluster.api.AuthorizationContext;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.consumer.offset.DescribeOffsets;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.monitoring.history.ClusterActivity;
import io.ottla.service.monitoring.history.Flow;
import io.ottla.service.monitoring.history.LastHour;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupTable;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Describes the last hour of a cluster, a topic or a consumer group. Thread-safe. */
public final class DescribeHistory {
  private final TopicDirectory directory;

  private final LastHour lastHour;

  /** Creates the use case for a caller who sees what this directory covers. */
  public DescribeHistory(TopicDirectory directory, LastHour lastHour) {
    this.directory = directory;

    this.lastHour = lastHour;
  }

  /**
   * Numbers of the last hour.
   *
   * @param untilMs the end of the last interval, in milliseconds since the epoch
   * @param intervals a number for each interval, the oldest first; empty where it is not known
   */
  public record History<T>(long untilMs, List<Optional<T>> intervals) {}

  /** Returns the traffic of those topics of a cluster that the caller may see. */
  public ServiceResult<History<Flow>> ofCluster(Optional<String> cluster) {
    return directory
        .cluster(cluster)
        .then(found -> ServiceResult.ok(history(found, traffic(found))));
  }

  private Function<ClusterActivity, Optional<Flow>> traffic(ServingCluster cluster) {
    AuthorizationContext permit = directory.authorization();
    if (permit.isUnlimited()) {
      return ClusterActivity::total;
    }
    Set<UUID> seen =
        cluster.view().topics().stream()
            .filter(topic -> permit.allowsTopic(cluster.name(), topic.name()))
            .map(topic -> topic.id())
            .collect(Collectors.toSet());
    return activity -> activity.ofTopics(seen::contains);
  }

  /** Returns the traffic of a topic. */
  public ServiceResult<History<Flow>> ofTopic(Optional<String> cluster, String topic) {
    return directory
        .topic(cluster, topic)
        .then(
            found ->
                ServiceResult.ok(
                    history(found.cluster(), activity -> activity.ofTopic(found.topic().id()))));
  }

  /** Returns how many events a group had not committed at the end of each interval. */
  public ServiceResult<History<Long>> ofGroup(Optional<String> cluster, String group) {
    return directory
        .cluster(cluster)
        .then(
            found -> {
              Optional<ServiceError> forbidden =
                  directory.authorization().checkGroup(found.name(), group);
              return forbidden.isPresent()
                  ? ServiceResult.rejected(forbidden.get())
                  : LeaderRetry.call(found, () -> ofKnownGroup(found, group));
            });
  }

  private ServiceResult<History<Long>> ofKnownGroup(ServingCluster cluster, String group) {
    return find(cluster, group)
        .then(
            seen -> {
              // Only the sum of all its topics is recorded.
              List<String> topics = List.copyOf(new GroupLags(cluster).of(seen).keySet());
              boolean isShown =
                  directory.authorization().checkTopics(cluster.name(), topics, group).isEmpty();
              return ServiceResult.ok(
                  history(cluster, activity -> activity.lag(group).filter(_ -> isShown)));
            });
  }

  private static ServiceResult<Group> find(ServingCluster cluster, String name) {
    Optional<GroupTable> groups =
        GroupCoordinators.dataGroupOf(cluster, name).queryLeader(new LeaderQuery.ConsumerGroups());
    return groups.isEmpty()
        ? ServiceResult.rejected(CoordinatorErrors.noLeader("the coordinator of group " + name))
        : groups
            .get()
            .group(name)
            .map(ServiceResult::ok)
            .orElseGet(() -> ServiceResult.rejected(DescribeOffsets.noGroup(cluster, name)));
  }

  private <T> History<T> history(
      ServingCluster cluster, Function<ClusterActivity, Optional<T>> number) {
    LastHour.Measured measured = lastHour.measured();
    return new History<>(
        measured.untilMs(),
        measured.intervals().stream()
            .map(interval -> interval.flatMap(one -> one.of(cluster.id())).flatMap(number))
            .toList());
  }
}
