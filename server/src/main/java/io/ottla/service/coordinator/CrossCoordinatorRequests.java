package io.ottla.service.coordinator;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicDirectory;
import io.ottla.platform.result.Done;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.GroupRequest;
import io.ottla.state.group.GroupRequest.OffsetToCommit;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.TopicPartition;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The decisions of requests that concern many groups, and so cannot be passed to one coordinator's
 * node. Thread-safe.
 */
public final class CrossCoordinatorRequests {
  private final TopicDirectory directory;
  private final GroupCoordinators coordinators;

  /** A commit from a backup, with the offsets that its partition will have. */
  public record RestoredCommit(
      TopicPartition partition, OffsetToCommit target, LogBounds.Bounds bounds) {}

  @JsonTypeName("restore_group")
  private record RestoreGroup(String cluster, String group, List<RestoredCommit> commits)
      implements NodeQuery<RestoredGroup> {}

  private record RestoredGroup(Optional<ErrorCode> code, String detail) {}

  @JsonTypeName("members_last_seen")
  private record AskLastSeen(String cluster, int dataGroup, List<MemberKey> members)
      implements NodeQuery<LastSeenTimes> {}

  private record LastSeenTimes(List<MemberKey> members, List<Long> timesMs) {}

  CrossCoordinatorRequests(TopicDirectory directory, GroupCoordinators coordinators) {
    this.directory = directory;
    this.coordinators = coordinators;
  }

  void answerOthers() {
    directory.peerQueries().registerHandler(RestoreGroup.class, this::restoreHere);
    directory
        .peerQueries()
        .registerHandler(
            AskLastSeen.class,
            asked -> lastSeenHere(asked).orElseThrow(() -> new IOException("no coordinator here")));
  }

  /** Commits offsets of topics that are being restored. */
  public ServiceResult<Done> restore(
      ServingCluster cluster, String group, List<RestoredCommit> commits) {
    var question = new RestoreGroup(cluster.name(), group, commits);
    DataGroup dataGroup = GroupCoordinators.dataGroupOf(cluster, group);
    return LeaderRetry.callAcrossCoordinators(
        cluster,
        () -> {
          RestoredGroup answer =
              dataGroup.hasRemoteLeader()
                  ? directory
                      .peerQueries()
                      .query(dataGroup.leaderNode().orElse(0), question)
                      .orElse(
                          new RestoredGroup(
                              Optional.of(ErrorCode.NO_LEADER),
                              "the coordinator of group " + group + " does not answer"))
                  : restoreHere(question);
          return answer.code().isEmpty()
              ? ServiceResult.ok(Done.DONE)
              : ServiceResult.rejected(answer.code().get(), answer.detail());
        },
        () -> true);
  }

  /** The coordinator must know the topics first. Otherwise it would take them for deleted ones. */
  private RestoredGroup restoreHere(RestoreGroup asked) {
    SortedMap<TopicPartition, OffsetToCommit> targets = new TreeMap<>();
    Map<TopicPartition, LogBounds.Bounds> bounds = new HashMap<>();
    for (RestoredCommit commit : asked.commits()) {
      targets.put(commit.partition(), commit.target());
      bounds.put(commit.partition(), commit.bounds());
    }
    var reset = new GroupRequest.Reset(asked.group(), targets, true);
    LogBounds known = partition -> Optional.ofNullable(bounds.get(partition));
    ServiceResult<?> answer =
        directory
            .cluster(Optional.of(asked.cluster()))
            .then(
                cluster ->
                    cluster.awaitCurrentView()
                        ? coordinators
                            .of(cluster, asked.group())
                            .decide(s -> s.coordinator().reset(reset, known, s.nowMs()))
                        : ServiceResult.rejected(CoordinatorErrors.noLeader("the metadata")));
    return answer instanceof ServiceResult.Rejected<?>(ServiceError refusal)
        ? new RestoredGroup(Optional.of(refusal.code()), refusal.detail())
        : new RestoredGroup(Optional.empty(), "");
  }

  /** Returns when the coordinator has last heard these members, as far as it has. */
  public ServiceResult<Map<MemberKey, Long>> lastSeenMs(
      ServingCluster cluster, DataGroup dataGroup, Collection<MemberKey> members) {
    var question = new AskLastSeen(cluster.name(), dataGroup.number(), List.copyOf(members));
    Optional<LastSeenTimes> answer =
        dataGroup.hasRemoteLeader()
            ? directory.peerQueries().query(dataGroup.leaderNode().orElse(0), question)
            : lastSeenHere(question);
    return answer
        .map(
            seen ->
                ServiceResult.ok(
                    IntStream.range(0, seen.members().size())
                        .boxed()
                        .collect(Collectors.toMap(seen.members()::get, seen.timesMs()::get))))
        .orElseGet(
            () ->
                ServiceResult.rejected(
                    CoordinatorErrors.noLeader(
                        "the coordinator of groups in cluster " + cluster.name())));
  }

  private Optional<LastSeenTimes> lastSeenHere(AskLastSeen asked) {
    ServiceResult<Map<MemberKey, Long>> answer =
        directory
            .cluster(Optional.of(asked.cluster()))
            .then(
                cluster ->
                    coordinators
                        .of(cluster, cluster.dataGroup(asked.dataGroup()))
                        .decide(s -> s.coordinators().lastSeenMs(asked.members(), s.nowMs())))
            .then(granted -> ServiceResult.ok(granted.value()));
    return answer instanceof ServiceResult.Ok<Map<MemberKey, Long>>(var seen)
        ? Optional.of(new LastSeenTimes(List.copyOf(seen.keySet()), List.copyOf(seen.values())))
        : Optional.empty();
  }
}
