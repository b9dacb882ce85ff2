package io.ottla.broker.observe;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.consumer.GroupLags;
import io.ottla.broker.coordinate.GroupCoordinators;
import io.ottla.broker.coordinate.GroupRefusals;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.history.ClusterActivity;
import io.ottla.broker.history.Flow;
import io.ottla.broker.history.LastHour;
import io.ottla.broker.offset.DescribeOffsets;
import io.ottla.broker.serve.LeaderQuestion;
import io.ottla.broker.serve.Permit;
import io.ottla.broker.serve.ServingCluster;
import io.ottla.broker.serve.TopicDirectory;
import io.ottla.groups.state.Group;
import io.ottla.groups.state.GroupTable;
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
  public Answer<History<Flow>> ofCluster(Optional<String> cluster) {
    return directory.cluster(cluster).then(found -> Answer.ok(history(found, traffic(found))));
  }

  private Function<ClusterActivity, Optional<Flow>> traffic(ServingCluster cluster) {
    Permit permit = directory.permit();
    if (permit.isUnlimited()) {
      return ClusterActivity::total;
    }
    Set<UUID> seen =
        cluster.view().topics().stream()
            .filter(topic -> permit.coversTopic(cluster.name(), topic.name()))
            .map(topic -> topic.id())
            .collect(Collectors.toSet());
    return activity -> activity.ofTopics(seen::contains);
  }

  /** Returns the traffic of a topic. */
  public Answer<History<Flow>> ofTopic(Optional<String> cluster, String topic) {
    return directory
        .topic(cluster, topic)
        .then(
            found ->
                Answer.ok(
                    history(found.cluster(), activity -> activity.ofTopic(found.topic().id()))));
  }

  /** Returns how many events a group had not committed at the end of each interval. */
  public Answer<History<Long>> ofGroup(Optional<String> cluster, String group) {
    return directory
        .cluster(cluster)
        .then(
            found -> {
              Optional<Refusal> forbidden = directory.permit().refusalOfGroup(found.name(), group);
              return forbidden.isPresent()
                  ? Answer.refused(forbidden.get())
                  : LeaderWait.in(found, () -> ofKnownGroup(found, group));
            });
  }

  private Answer<History<Long>> ofKnownGroup(ServingCluster cluster, String group) {
    return find(cluster, group)
        .then(
            seen -> {
              // Only the sum of all its topics is recorded.
              List<String> topics = List.copyOf(new GroupLags(cluster).of(seen).keySet());
              boolean isShown =
                  directory.permit().refusalOfTopics(cluster.name(), topics, group).isEmpty();
              return Answer.ok(
                  history(cluster, activity -> activity.lag(group).filter(_ -> isShown)));
            });
  }

  private static Answer<Group> find(ServingCluster cluster, String name) {
    Optional<GroupTable> groups =
        GroupCoordinators.dataGroupOf(cluster, name).ask(new LeaderQuestion.ConsumerGroups());
    return groups.isEmpty()
        ? Answer.refused(GroupRefusals.noLeader("the coordinator of group " + name))
        : groups
            .get()
            .group(name)
            .map(Answer::ok)
            .orElseGet(() -> Answer.refused(DescribeOffsets.noGroup(cluster, name)));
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
