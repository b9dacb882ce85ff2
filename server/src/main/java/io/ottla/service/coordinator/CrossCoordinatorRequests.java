package io.ottla.service.coordinator;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.api.TopicResolver;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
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
 * Runs operations on a local or remote group coordinator. Used by client requests that span many
 * groups and therefore cannot be forwarded to a single node. Thread-safe.
 */
public final class CrossCoordinatorRequests {
  private final TopicResolver resolver;
  private final GroupCoordinators coordinators;

  /**
   * A committed offset from a backup, with the offset range that its partition will have after the
   * restore.
   */
  public record RestoredCommit(
      TopicPartition partition, OffsetToCommit target, LogBounds.Bounds bounds) {}

  @JsonTypeName("restore_group")
  private record RestoreGroupRequest(String cluster, String group, List<RestoredCommit> commits)
      implements NodeQuery<RestoreGroupResponse> {}

  private record RestoreGroupResponse(Optional<ErrorCode> errorCode, String detail) {
    void toResult() {
      if (errorCode.isPresent()) {
        throw new ServiceException(errorCode.get(), detail);
      }
    }
  }

  @JsonTypeName("members_last_seen")
  private record LastSeenRequest(String cluster, int dataGroup, List<MemberKey> members)
      implements NodeQuery<LastSeenResponse> {}

  private record LastSeenResponse(List<MemberKey> members, List<Long> timesMs) {}

  CrossCoordinatorRequests(TopicResolver resolver, GroupCoordinators coordinators) {
    this.resolver = resolver;
    this.coordinators = coordinators;
  }

  void registerHandlers() {
    resolver.peerQueries().registerHandler(RestoreGroupRequest.class, this::restoreLocally);
    resolver
        .peerQueries()
        .registerHandler(
            LastSeenRequest.class,
            request ->
                switch (ServiceResult.of(() -> localLastSeen(request))) {
                  case ServiceResult.Ok<LastSeenResponse>(var response) -> response;
                  case ServiceResult.Rejected<LastSeenResponse>(var error) ->
                      throw new IOException(error.detail());
                });
  }

  /**
   * Commits a group's offsets for topics that are being restored. Retries across coordinator
   * changes.
   */
  public void restore(ServingCluster cluster, String group, List<RestoredCommit> commits) {
    var request = new RestoreGroupRequest(cluster.name(), group, commits);
    DataGroup dataGroup = GroupCoordinators.dataGroupOf(cluster, group);
    LeaderRetry.callAcrossCoordinators(
        cluster,
        () -> {
          ServiceResult<RestoreGroupResponse> response =
              dataGroup.hasRemoteLeader()
                  ? ServiceResult.of(
                      () -> resolver.peerQueries().call(dataGroup.leaderNode().orElse(0), request))
                  : ServiceResult.ok(restoreLocally(request));
          return response.then(arg0 -> ServiceResult.ofVoid(() -> arg0.toResult())).orThrow();
        },
        () -> true);
  }

  /**
   * Restores offsets on the local coordinator. Waits for current metadata first, since the
   * coordinator would otherwise treat the new topics as deleted.
   */
  private RestoreGroupResponse restoreLocally(RestoreGroupRequest request) {
    SortedMap<TopicPartition, OffsetToCommit> targets = new TreeMap<>();
    Map<TopicPartition, LogBounds.Bounds> bounds = new HashMap<>();
    for (RestoredCommit commit : request.commits()) {
      targets.put(commit.partition(), commit.target());
      bounds.put(commit.partition(), commit.bounds());
    }
    var reset = new GroupRequest.Reset(request.group(), targets, true);
    LogBounds restoredBounds = partition -> Optional.ofNullable(bounds.get(partition));
    ServiceResult<?> result =
        ServiceResult.of(() -> resolver.cluster(Optional.of(request.cluster())))
            .then(
                cluster ->
                    cluster.awaitCurrentView()
                        ? ServiceResult.of(
                            () ->
                                coordinators
                                    .runtimeFor(cluster, request.group())
                                    .decide(
                                        context ->
                                            context
                                                .http()
                                                .reset(reset, restoredBounds, context.nowMs())))
                        : ServiceResult.rejected(CoordinatorErrors.metadataUnavailable(cluster)));
    return result instanceof ServiceResult.Rejected<?>(ServiceError error)
        ? new RestoreGroupResponse(Optional.of(error.code()), error.detail())
        : new RestoreGroupResponse(Optional.empty(), "");
  }

  /**
   * Returns the time of each member's last contact with the coordinator. Members without a recorded
   * contact are omitted.
   */
  public Map<MemberKey, Long> lastSeenMs(
      ServingCluster cluster, DataGroup dataGroup, Collection<MemberKey> members) {
    var request = new LastSeenRequest(cluster.name(), dataGroup.number(), List.copyOf(members));
    ServiceResult<LastSeenResponse> response =
        dataGroup.hasRemoteLeader()
            ? ServiceResult.of(
                () -> resolver.peerQueries().call(dataGroup.leaderNode().orElse(0), request))
            : ServiceResult.of(() -> localLastSeen(request));
    LastSeenResponse lastSeen = response.orThrow();
    return IntStream.range(0, lastSeen.members().size())
        .boxed()
        .collect(Collectors.toMap(lastSeen.members()::get, lastSeen.timesMs()::get));
  }

  private LastSeenResponse localLastSeen(LastSeenRequest request) {
    ServiceResult<Map<MemberKey, Long>> result =
        ServiceResult.of(() -> resolver.cluster(Optional.of(request.cluster())))
            .then(
                cluster ->
                    ServiceResult.of(
                        () ->
                            coordinators
                                .runtimeFor(cluster, cluster.dataGroup(request.dataGroup()))
                                .decide(
                                    context ->
                                        context
                                            .coordinators()
                                            .lastSeenMs(request.members(), context.nowMs()))))
            .then(granted -> ServiceResult.ok(granted.value()));
    // The request spans several coordinators, so an error must not cause it to be forwarded.
    Map<MemberKey, Long> lastSeen =
        result
            .mapError(error -> ServiceError.of(ErrorCode.NO_LEADER, error.detail()).retrySoon())
            .orThrow();
    return new LastSeenResponse(List.copyOf(lastSeen.keySet()), List.copyOf(lastSeen.values()));
  }
}
