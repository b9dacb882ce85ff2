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

  private record RestoreGroupResponse(Optional<ErrorCode> errorCode, String detail) {}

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
            request -> {
              try {
                return localLastSeen(request);
              } catch (ServiceException e) {
                throw new IOException(e.error().detail());
              }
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
          RestoreGroupResponse response =
              dataGroup.hasRemoteLeader()
                  ? resolver.peerQueries().call(dataGroup.leaderNode().orElse(0), request)
                  : restoreLocally(request);
          if (response.errorCode().isPresent()) {
            throw new ServiceException(response.errorCode().get(), response.detail());
          }
          return response;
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
    try {
      ServingCluster cluster = resolver.cluster(Optional.of(request.cluster()));
      if (!cluster.awaitCurrentView()) {
        throw CoordinatorErrors.metadataUnavailable(cluster).exception();
      }
      coordinators
          .runtimeFor(cluster, request.group())
          .decide(context -> context.http().reset(reset, restoredBounds, context.nowMs()));
      return new RestoreGroupResponse(Optional.empty(), "");
    } catch (ServiceException e) {
      return new RestoreGroupResponse(Optional.of(e.code()), e.error().detail());
    }
  }

  /**
   * Returns the time of each member's last contact with the coordinator. Members without a recorded
   * contact are omitted.
   */
  public Map<MemberKey, Long> lastSeenMs(
      ServingCluster cluster, DataGroup dataGroup, Collection<MemberKey> members) {
    var request = new LastSeenRequest(cluster.name(), dataGroup.number(), List.copyOf(members));
    LastSeenResponse lastSeen =
        dataGroup.hasRemoteLeader()
            ? resolver.peerQueries().call(dataGroup.leaderNode().orElse(0), request)
            : localLastSeen(request);
    return IntStream.range(0, lastSeen.members().size())
        .boxed()
        .collect(Collectors.toMap(lastSeen.members()::get, lastSeen.timesMs()::get));
  }

  private LastSeenResponse localLastSeen(LastSeenRequest request) {
    try {
      ServingCluster cluster = resolver.cluster(Optional.of(request.cluster()));
      Map<MemberKey, Long> lastSeen =
          coordinators
              .runtimeFor(cluster, cluster.dataGroup(request.dataGroup()))
              .decide(
                  context -> context.coordinators().lastSeenMs(request.members(), context.nowMs()))
              .value();
      return new LastSeenResponse(List.copyOf(lastSeen.keySet()), List.copyOf(lastSeen.values()));
    } catch (ServiceException e) {
      // The request spans several coordinators, so an error must not cause it to be forwarded.
      throw ServiceError.of(ErrorCode.NO_LEADER, e.error().detail()).retrySoon().exception();
    }
  }
}
