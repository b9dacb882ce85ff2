package io.ottla.service.monitoring;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataUsage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reports how much of each limit on replicated state a cluster uses. Thread-safe. */
public final class DescribeLimits {
  private final Deployment deployment;

  /**
   * The usage of one kind of state in one Raft group.
   *
   * @param group 0 for the metadata group, otherwise the number of the data group
   */
  public record GroupUsage(int group, StateUsage usage) {}

  /**
   * The usage of a cluster. Holders that are topics or queues have their names.
   *
   * @param unavailableGroups the data groups that are missing from the report, because they have no
   *     reachable leader
   */
  public record LimitsReport(
      String cluster, List<GroupUsage> usage, List<Integer> unavailableGroups) {}

  public DescribeLimits(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * Queries the leaders of all groups, and blocks for their responses. It waits for an election or
   * a leadership transfer, but only until one group has proved to be unavailable.
   *
   * @param name empty for the default cluster
   */
  public LimitsReport describe(Optional<String> name) {
    ServingCluster cluster = deployment.cluster(name);
    if (!cluster.awaitCurrentView()) {
      throw CoordinatorErrors.metadataUnavailable(cluster).exception();
    }
    ClusterView view = cluster.view();
    Map<String, String> names = holderNames(view);
    List<GroupUsage> report = new ArrayList<>(metadataUsage(view));
    List<Integer> unavailable = new ArrayList<>();
    for (DataGroup group : cluster.dataGroups()) {
      Optional<List<StateUsage>> response = queryUsage(cluster, group, unavailable.isEmpty());
      if (response.isEmpty()) {
        unavailable.add(group.number());
      }
      for (StateUsage usage : response.orElse(List.of())) {
        report.add(new GroupUsage(group.number(), withNames(usage, names)));
      }
    }
    return new LimitsReport(cluster.name(), report, unavailable);
  }

  private static Optional<List<StateUsage>> queryUsage(
      ServingCluster cluster, DataGroup group, boolean awaitsLeader) {
    var query = new LeaderQuery.ReportUsage();
    return ServiceResult.of(() ->
            LeaderRetry.callAcrossCoordinators(
                cluster, () -> group.queryLeader(query), () -> awaitsLeader))
        .toOptional();
  }

  /** Returns the usage of the metadata and of the data groups with a local leader. Does no I/O. */
  static List<GroupUsage> localUsage(ServingCluster cluster) {
    List<GroupUsage> report = new ArrayList<>(metadataUsage(cluster.view()));
    for (DataGroup group : cluster.dataGroups()) {
      for (StateUsage usage : group.localLeader().map(LeaderReplica::usage).orElse(List.of())) {
        report.add(new GroupUsage(group.number(), usage));
      }
    }
    return report;
  }

  private static List<GroupUsage> metadataUsage(ClusterView view) {
    return view.identity().isEmpty()
        ? List.of()
        : MetadataUsage.of(view).stream().map(usage -> new GroupUsage(0, usage)).toList();
  }

  /** Maps the ids by which data groups know topics and queues to their names. */
  private static Map<String, String> holderNames(ClusterView view) {
    Map<String, String> names = new HashMap<>();
    view.topics().forEach(topic -> names.put(topic.id().toString(), topic.name()));
    for (var queue : view.queues()) {
      queue.sources().forEach(source -> names.put(Long.toString(source.id()), queue.name()));
    }
    return names;
  }

  private static StateUsage withNames(StateUsage usage, Map<String, String> names) {
    List<StateUsage.Holder> holders =
        usage.largestHolders().stream()
            .filter(holder -> !holder.name().isEmpty())
            .map(holder ->
                new StateUsage.Holder(
                    names.getOrDefault(holder.name(), holder.name()), holder.used()))
            .toList();
    return new StateUsage(usage.kind(), usage.used(), usage.limit(), holders);
  }
}
