package io.ottla.service.monitoring;

import io.ottla.cluster.backup.BackupStatus;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.cluster.runtime.cluster.Cluster;
import io.ottla.service.monitoring.HealthProblem.Resource;
import io.ottla.service.monitoring.HealthProblem.ResourceType;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the problems of a cluster and its backup, from the status that all nodes exchange. A check
 * reads only memory. Stateless.
 */
final class ClusterChecks {
  private static final Duration MAX_BACKUP_LAG = Duration.ofMinutes(5);

  private ClusterChecks() {}

  /**
   * Checks a cluster's leaders, brokers and backup.
   *
   * @param reported the cluster's problems that its nodes have found. They are included in the
   *     result, except that full disks become one problem if they stop publishing
   */
  static List<HealthProblem> check(Cluster cluster, List<HealthProblem> reported) {
    List<HealthProblem> problems = new ArrayList<>(reported);
    if (cluster.diskFullReason().isPresent()) {
      problems.removeIf(problem -> problem.kind() == ProblemKind.DISK_FULL);
      problems.add(publishingRejected(cluster.name(), reported));
    }
    List<String> reasons = cluster.reasonsNotReady();
    if (!reasons.isEmpty()) {
      problems.add(
          HealthProblem.of(
              ProblemKind.CLUSTER_UNAVAILABLE,
              Resource.ofCluster(cluster.name()),
              "Some requests fail in " + reasons.getFirst() + "."));
    }
    cluster.brokers().forEach(broker -> brokerProblem(cluster, broker).ifPresent(problems::add));
    backupProblem(cluster.name(), cluster.backup().status(), cluster.backup().damage().count())
        .ifPresent(problems::add);
    return problems;
  }

  static boolean hasAllLeaders(Cluster cluster) {
    return cluster.dataGroups().stream().allMatch(group -> group.leader().isPresent());
  }

  private static HealthProblem publishingRejected(String cluster, List<HealthProblem> reported) {
    Optional<Instant> since =
        reported.stream()
            .filter(problem -> problem.kind() == ProblemKind.DISK_FULL)
            .flatMap(problem -> problem.since().stream())
            .min(Instant::compareTo);
    return HealthProblem.of(
            ProblemKind.PUBLISHING_REJECTED,
            Resource.ofCluster(cluster),
            "Cluster %s rejects new events, because a disk is full.".formatted(cluster))
        .withSince(since)
        .withCommand("disk list");
  }

  /** Only the broker's own node knows when the problem began. */
  static Optional<HealthProblem> brokerProblem(Cluster cluster, Broker broker) {
    BrokerState state = cluster.locator().stateOf(broker);
    if (state == BrokerState.RUNNING) {
      return Optional.empty();
    }
    HealthProblem problem =
        HealthProblem.of(
                ProblemKind.BROKER_DOWN,
                Resource.ofCluster(cluster.name()),
                "Broker %s of cluster %s is not running.".formatted(broker.id(), cluster.name()))
            .withSince(broker.downSince());
    String start = "broker start %s %s".formatted(cluster.name(), broker.id());
    return Optional.of(
        switch (state) {
          case STOPPED, RUNNING -> problem.withCommand(start);
          case FAILED ->
              problem
                  .withRemedy("It has failed. Repair or replace its disk, and then start it.")
                  .withCommand(start);
          case WAITING ->
              problem.withRemedy("Free disk space or file descriptors. It then starts by itself.");
          case UNREACHABLE ->
              problem.withRemedy("Start its node, or replace it.").withCommand("node list");
        });
  }

  /** The summary omits the backup's error, because only operators may see the bucket's location. */
  static Optional<HealthProblem> backupProblem(
      String cluster, BackupStatus status, int damagedObjects) {
    Optional<Instant> newest = status.restorePointTime();
    return switch (status.state()) {
      case DISABLED -> Optional.empty();
      case UNKNOWN ->
          backup(cluster, ProblemKind.NOT_CHECKED, "is in an unknown state", Optional.empty());
      case FAILING -> backup(cluster, ProblemKind.BACKUP_FAILING, "is failing", newest);
      case FENCED -> backup(cluster, ProblemKind.BACKUP_FAILING, "is fenced", newest);
      case STARTING, ACTIVE -> {
        if (damagedObjects > 0) {
          yield backup(
              cluster,
              ProblemKind.BACKUP_DAMAGED,
              "has missing or corrupt objects",
              Optional.empty());
        }
        if (status.error().isPresent()) {
          yield backup(cluster, ProblemKind.BACKUP_FAILING, "has an error", Optional.empty());
        }
        yield status.lagMs() > MAX_BACKUP_LAG.toMillis()
            ? backup(cluster, ProblemKind.BACKUP_LAGGING, "is behind", newest)
            : Optional.empty();
      }
    };
  }

  static HealthProblem overdueBackupErasure(String cluster) {
    String predicate = "keeps deleted events beyond their deadline";
    return backup(cluster, ProblemKind.BACKUP_ERASURE_OVERDUE, predicate, Optional.empty())
        .orElseThrow();
  }

  private static Optional<HealthProblem> backup(
      String cluster, ProblemKind kind, String predicate, Optional<Instant> since) {
    String summary = "The backup of cluster %s %s.".formatted(cluster, predicate);
    return Optional.of(
        HealthProblem.of(kind, Resource.of(ResourceType.BACKUP, cluster, cluster), summary)
            .withSince(since)
            .withCommand("backup status"));
  }
}
