package io.ottla.service.monitoring;

import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.cluster.api.PeerQueries.NodeQuery;
import io.ottla.cluster.directory.space.DiskSpaceMonitor.Level;
import io.ottla.cluster.directory.space.DiskSpaceMonitor.MeasuredSpace;
import io.ottla.cluster.maintenance.MaintenanceStats;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.cluster.runtime.OfflineCluster;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.platform.disk.ByteSizes;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.time.ClockReading;
import io.ottla.security.authentication.Authenticator;
import io.ottla.service.admin.Readiness;
import io.ottla.service.consumer.GroupLags;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.service.coordinator.FailureReports.Failure;
import io.ottla.service.coordinator.GroupCoordinators;
import io.ottla.service.monitoring.ClusterStats.ReplicaStats;
import io.ottla.service.monitoring.HealthProblem.Resource;
import io.ottla.service.monitoring.HealthProblem.ResourceType;
import io.ottla.state.group.model.Group;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateUsage;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Finds the problems that only one node can see: those of its process, disks and replicas, and of
 * the consumer groups that it coordinates. A check reads no files. Thread-safe.
 */
public final class NodeChecks {
  /** The maximum length of each list in a {@link NodeReport}. */
  public static final int MAX_REPORTED = 1000;

  private static final long MAX_REPLICA_LAG_ENTRIES = 10_000;
  private static final double LIMIT_WARNING_FRACTION = 0.75;
  private static final Duration MAX_GROUP_LAG = Duration.ofMinutes(1);

  /** A group without consumers for this long is abandoned, and is no longer reported. */
  private static final Duration ABANDONED_AFTER = Duration.ofDays(1);

  private final Deployment deployment;
  private final Readiness readiness;
  private final TimeLagSampler timeLagSampler;
  private final GroupCoordinators coordinators;

  /** Asks a node for its problems. */
  @JsonTypeName("node_problems")
  record ProblemsQuery(ProblemScope scope) implements NodeQuery<NodeReport> {}

  /**
   * What one node has found, before any authorization.
   *
   * @param problems those that require permission to describe their cluster
   * @param privilegedProblems those that require permission to describe everything, because their
   *     text may name any resource
   * @param isTruncated whether a list had more than {@link #MAX_REPORTED} entries
   */
  record NodeReport(
      List<HealthProblem> problems,
      List<HealthProblem> privilegedProblems,
      List<GroupDelay> groups,
      boolean isTruncated) {}

  /**
   * A group that is behind in one topic.
   *
   * @param predicate what is wrong, such as "is lagging". It never quotes a consumer's error
   */
  record GroupDelay(
      String cluster,
      String group,
      String topic,
      ProblemKind kind,
      String predicate,
      Instant since) {
    /** The most urgent kind first, and within it the earliest start. */
    static final Comparator<GroupDelay> BY_URGENCY =
        Comparator.comparing(GroupDelay::kind).thenComparing(GroupDelay::since);
  }

  public NodeChecks(
      Deployment deployment,
      Readiness readiness,
      TimeLagSampler timeLagSampler,
      GroupCoordinators coordinators) {
    this.deployment = deployment;
    this.readiness = readiness;
    this.timeLagSampler = timeLagSampler;
    this.coordinators = coordinators;
  }

  /** Starts to respond to other nodes. */
  public void start() {
    deployment.peerQueries().registerHandler(ProblemsQuery.class, query -> check(query.scope()));
  }

  /** Blocks for up to three seconds for the reports by node id. Omits nodes that do not respond. */
  Map<Integer, NodeReport> checkAllNodes(ProblemScope scope) {
    var reports = new TreeMap<>(deployment.peerQueries().queryAll(new ProblemsQuery(scope)));
    reports.put(nodeId(), check(scope));
    return reports;
  }

  private int nodeId() {
    return deployment.nodes().map(nodes -> nodes.members().id()).orElse(1);
  }

  private NodeReport check(ProblemScope scope) {
    List<HealthProblem> problems = new ArrayList<>();
    List<HealthProblem> privileged = new ArrayList<>(processProblems());
    List<GroupDelay> groups = new ArrayList<>();
    for (Cluster cluster : deployment.onlineClusters()) {
      if (scope.covers(ResourceType.CLUSTER, cluster.name())) {
        problems.addAll(diskProblems(cluster));
        for (Broker broker : cluster.locator().localBrokers()) {
          ClusterChecks.brokerProblem(cluster, broker).ifPresent(problems::add);
        }
        DeploymentStatsCollector.replicaStats(cluster)
            .forEach(replica -> replicaProblem(cluster.name(), replica).ifPresent(problems::add));
        overdueErasure(cluster.name(), erasureOverdue(cluster), deployment.clock().instant())
            .ifPresent(problems::add);
        damagedIds(cluster).ifPresent(problems::add);
        Stream<StateUsage> usages =
            DescribeLimits.localUsage(cluster).stream().map(DescribeLimits.GroupUsage::usage);
        privileged.addAll(limitProblems(cluster.name(), usages));
      }
      if (scope.covers(ResourceType.GROUP, cluster.name())) {
        if (!addGroupDelays(cluster, scope, groups)) {
          problems.add(HealthProblem.notChecked(cluster.name(), "consumer groups"));
        }
      }
    }
    problems.sort(HealthProblem.BY_URGENCY);
    privileged.sort(HealthProblem.BY_URGENCY);
    groups.sort(GroupDelay.BY_URGENCY);
    return new NodeReport(
        truncate(problems),
        truncate(privileged),
        truncate(groups),
        Stream.of(problems, privileged, groups).anyMatch(list -> list.size() > MAX_REPORTED));
  }

  private static <T> List<T> truncate(List<T> list) {
    return list.stream().limit(MAX_REPORTED).toList();
  }

  private List<HealthProblem> processProblems() {
    Resource node = Resource.ofNode(nodeId());
    String subject = deployment.nodes().isPresent() ? "Node " + nodeId() : "The server";
    List<HealthProblem> problems = new ArrayList<>();
    for (String reason : readiness.reasonsOfThisProcess()) {
      String summary = "%s is not ready: %s.".formatted(subject, reason);
      problems.add(HealthProblem.of(ProblemKind.NODE_NOT_READY, node, summary));
    }
    for (String warning : readiness.warningsOfThisProcess()) {
      String summary = "%s reports: %s.".formatted(subject, warning);
      problems.add(HealthProblem.of(ProblemKind.NODE_DEGRADED, node, summary));
    }
    for (Authenticator.Outage outage : readiness.authenticationOutages()) {
      ProblemKind kind =
          outage.isPartial() ? ProblemKind.NODE_DEGRADED : ProblemKind.CANNOT_VERIFY_TOKENS;
      String summary = "%s reports: %s.".formatted(subject, outage.reason());
      problems.add(HealthProblem.of(kind, node, summary));
    }
    for (Cluster cluster : deployment.onlineClusters()) {
      Optional<String> bindError = cluster.locator().ports().bindError();
      if (bindError.isPresent()) {
        String summary =
            "%s does not accept Kafka clients of %s: %s."
                .formatted(subject, cluster.name(), bindError.get());
        problems.add(HealthProblem.of(ProblemKind.NODE_DEGRADED, node, summary));
      }
    }
    for (OfflineCluster offline : deployment.offlineClusters()) {
      String summary =
          "%s does not serve the cluster in %s: %s."
              .formatted(subject, offline.logDirectory(), offline.reason());
      problems.add(HealthProblem.of(ProblemKind.CLUSTER_OFFLINE, node, summary));
    }
    if (deployment.onlineClusters().isEmpty()) {
      noSpaceForACluster(node, subject).ifPresent(problems::add);
    }
    return problems;
  }

  /** Only clusters monitor their disks, so this blocks for the data directories. */
  private Optional<HealthProblem> noSpaceForACluster(Resource node, String subject) {
    try {
      deployment.diskReserve().checkFreeSpace(deployment.disk(), deployment.dataDirectories());
      return Optional.empty();
    } catch (ServiceException e) {
      String summary = "%s cannot create a cluster: %s.".formatted(subject, e.error().detail());
      return Optional.of(
          HealthProblem.of(ProblemKind.PUBLISHING_REJECTED, node, summary)
              .withRemedy("Free space on that disk, or lower disk_reserve."));
    }
  }

  /** Returns at most one problem for each data directory. */
  private List<HealthProblem> diskProblems(Cluster cluster) {
    List<HealthProblem> problems = new ArrayList<>();
    Set<Path> directories = new HashSet<>();
    for (Broker broker : cluster.locator().localBrokers()) {
      MeasuredSpace space = cluster.spaceMonitor().reading(broker.id());
      boolean isFull = space.level() != Level.NORMAL;
      if ((isFull || space.usableBytes() / 2 < space.reserveBytes())
          && directories.add(DeploymentStatsCollector.dataDirectory(cluster, broker))) {
        String summary =
            "A disk of cluster %s%s is %s: %s is free, and publishing requires %s."
                .formatted(
                    cluster.name(),
                    cluster.isMultiNode() ? " on node " + nodeId() : "",
                    isFull ? "full" : "nearly full",
                    ByteSizes.format(space.usableBytes()),
                    ByteSizes.format(space.reserveBytes()));
        ProblemKind kind = isFull ? ProblemKind.DISK_FULL : ProblemKind.DISK_LOW;
        problems.add(
            HealthProblem.of(kind, Resource.ofCluster(cluster.name()), summary)
                .withSince(isFull ? cluster.spaceMonitor().belowReserveSince() : Optional.empty())
                .withCommand("disk list"));
      }
    }
    return problems;
  }

  static Optional<HealthProblem> replicaProblem(String cluster, ReplicaStats replica) {
    if (!replica.running() || (!replica.stalled() && replica.lag() <= MAX_REPLICA_LAG_ENTRIES)) {
      return Optional.empty();
    }
    return Optional.of(
        HealthProblem.of(
            replica.stalled() ? ProblemKind.REPLICA_STALLED : ProblemKind.REPLICA_LAGGING,
            Resource.ofCluster(cluster),
            "The replica of Raft group %s on broker %s of cluster %s is %s."
                .formatted(
                    replica.group(),
                    replica.broker(),
                    cluster,
                    replica.stalled() ? "stalled" : replica.lag() + " entries behind")));
  }

  /** Only the copy of a leader affects clients. */
  private static Optional<HealthProblem> damagedIds(Cluster cluster) {
    String summary =
        "Cluster %s has corrupt event ids or idempotency keys, so a retry may be stored twice."
            .formatted(cluster.name());
    return cluster.dataGroups().stream()
        .flatMap(group -> group.localLeader().stream())
        .flatMap(leader -> leader.eventIds().logs().all().stream())
        .filter(log -> log.isDamaged())
        .findAny()
        .map(_ ->
            HealthProblem.of(ProblemKind.IDS_DAMAGED, Resource.ofCluster(cluster.name()), summary));
  }

  /** Returns by how much the latest step of erasure on this node has missed the deadline. */
  private static Duration erasureOverdue(Cluster cluster) {
    MaintenanceStats maintenance = cluster.maintenance().stats();
    return Stream.concat(
            Stream.of(maintenance.erasureOverdue(), maintenance.compactionOverdue()),
            cluster.locator().localBrokers().stream()
                .flatMap(broker -> broker.raft().stream())
                .map(raft -> raft.erasureOverdue()))
        .max(Duration::compareTo)
        .orElseThrow();
  }

  static Optional<HealthProblem> overdueErasure(String cluster, Duration overdue, Instant now) {
    if (!overdue.isPositive()) {
      return Optional.empty();
    }
    String summary =
        "Cluster %s keeps deleted events on disk beyond the erasure deadline.".formatted(cluster);
    return Optional.of(
        HealthProblem.of(ProblemKind.ERASURE_OVERDUE, Resource.ofCluster(cluster), summary)
            .withSince(Optional.of(now.minus(overdue))));
  }

  /** The problems do not name the Raft group, so that those of one kind of state are merged. */
  static List<HealthProblem> limitProblems(String cluster, Stream<StateUsage> usages) {
    return usages
        .filter(usage -> usage.used() > LIMIT_WARNING_FRACTION * usage.limit())
        .map(StateUsage::kind)
        .filter(kind -> !kind.evicts())
        .distinct()
        .map(kind -> limitProblem(cluster, kind))
        .toList();
  }

  private static HealthProblem limitProblem(String cluster, StateKind kind) {
    String summary =
        "Cluster %s has nearly reached its limit on %s.".formatted(cluster, kind.publicName());
    return HealthProblem.of(ProblemKind.LIMIT_NEAR, Resource.ofCluster(cluster), summary)
        .withRemedy("To stay below it, " + kind.remedy() + ".")
        .withCommand("limits list --cluster " + cluster);
  }

  /** Returns false if the lag of some group, or the age of an active group's lag, is unknown. */
  private boolean addGroupDelays(Cluster cluster, ProblemScope scope, List<GroupDelay> delays) {
    GroupLags lags = new GroupLags(cluster);
    boolean isComplete = true;
    for (Group group : NamedGroups.listLocal(cluster)) {
      if (!scope.includes(Resource.of(ResourceType.GROUP, cluster.name(), group.name()))) {
        continue;
      }
      for (Failure failure :
          coordinators.runtimeFor(cluster, group.name()).failures().list(group)) {
        blockedAt(cluster, group, failure).ifPresent(delays::add);
      }
      for (Map.Entry<String, OptionalLong> lag : lags.lagByTopic(group).entrySet()) {
        if (lag.getValue().isEmpty()) {
          isComplete = false;
        } else if (lag.getValue().getAsLong() > 0) {
          delayIn(cluster, group, lag.getKey(), lag.getValue().getAsLong()).ifPresent(delays::add);
          isComplete &=
              !(group.hasActiveMembers() && timeLagSampler.hasFailed(cluster, group.name()));
        }
      }
    }
    return isComplete;
  }

  private static Optional<GroupDelay> blockedAt(Cluster cluster, Group group, Failure failure) {
    Instant since = Instant.ofEpochMilli(cluster.clock().now().toWallMs(failure.firstMs()));
    String predicate =
        "is blocked at offset %s of %s"
            .formatted(
                failure.offset(),
                CoordinatorErrors.describePartition(failure.partition(), cluster.view()));
    return cluster
        .view()
        .topic(failure.partition().topicId())
        .map(topic ->
            new GroupDelay(
                cluster.name(),
                group.name(),
                topic.name(),
                ProblemKind.GROUP_BLOCKED,
                predicate,
                since));
  }

  /** Decides whether a group's uncommitted events in a topic are a problem. */
  private Optional<GroupDelay> delayIn(Cluster cluster, Group group, String topic, long lag) {
    String events = "%s in topic \"%s\"".formatted(HealthProblem.count(lag, "event"), topic);
    ClockReading now = cluster.clock().now();
    Instant wallTime = Instant.ofEpochMilli(now.wallMs());
    if (group.hasActiveMembers()) {
      return timeLagSampler
          .oldestEventTime(cluster, group.name(), topic)
          .filter(oldest -> oldest.plus(MAX_GROUP_LAG).isBefore(wallTime))
          .map(oldest ->
              new GroupDelay(
                  cluster.name(),
                  group.name(),
                  topic,
                  ProblemKind.GROUP_LAGGING,
                  "is lagging by " + events,
                  oldest));
    }
    long idleMs = group.idleMs(now.guardedMs());
    return idleMs == 0 || idleMs >= ABANDONED_AFTER.toMillis()
        ? Optional.empty()
        : Optional.of(
            new GroupDelay(
                cluster.name(),
                group.name(),
                topic,
                ProblemKind.GROUP_WITHOUT_CONSUMERS,
                "has no consumers for " + events,
                wallTime.minusMillis(idleMs)));
  }
}
