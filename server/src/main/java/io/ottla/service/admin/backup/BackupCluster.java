package io.ottla.service.admin.backup;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.LeaderRetry;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.cluster.runtime.Deployment;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceResult;
import io.ottla.service.coordinator.CoordinatorErrors;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.metadata.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Backs up a cluster while it works. One backup runs at a time, since each reads as much as its
 * disks give. Thread-safe.
 */
public final class BackupCluster {
  private final Deployment deployment;

  /** True while a backup runs, or is about to. */
  private final AtomicBoolean running = new AtomicBoolean();

  public BackupCluster(Deployment deployment) {
    this.deployment = deployment;
  }

  /**
   * A request for a backup.
   *
   * @param topics the names of the topics; empty for all topics of the cluster
   * @param bytesPerSecond the most bytes of events that are read in a second, on average
   */
  public record BackupRequest(String cluster, List<String> topics, long bytesPerSecond) {
    public BackupRequest {
      topics = List.copyOf(topics);
    }
  }

  /**
   * Decides what the backup holds. Everything that was acknowledged before this call is in it. The
   * caller has to close the backup, written or not.
   */
  public ServiceResult<ClusterBackup> open(BackupRequest request) throws InterruptedException {
    if (!running.compareAndSet(false, true)) {
      return ServiceResult.rejected(
          ErrorCode.BACKUP_RUNNING, "a backup is running already, and there is one at a time");
    }
    boolean isOpen = false;
    try {
      ServiceResult<ClusterBackup> opened =
          switch (deployment.resolveCluster(Optional.of(request.cluster()))) {
            case ServiceResult.Ok<Cluster>(Cluster cluster) -> open(cluster, request);
            case ServiceResult.Rejected<Cluster>(ServiceError refusal) ->
                ServiceResult.rejected(refusal);
          };
      isOpen = opened instanceof ServiceResult.Ok<ClusterBackup>;
      return opened;
    } finally {
      if (!isOpen) {
        running.set(false);
      }
    }
  }

  /** Looks at the commits before anything else, so that none is newer than topics or events. */
  private ServiceResult<ClusterBackup> open(Cluster cluster, BackupRequest request)
      throws InterruptedException {
    try (CommitPause pause = new CommitPause(cluster)) {
      return switch (pause
          .begin()
          .then(_ -> LeaderRetry.call(cluster, () -> namedGroups(cluster)))) {
        case ServiceResult.Ok<List<Group>>(List<Group> groups) ->
            open(cluster, groups, request, pause);
        case ServiceResult.Rejected<List<Group>>(ServiceError refusal) ->
            ServiceResult.rejected(refusal);
      };
    }
  }

  private static ServiceResult<List<Group>> namedGroups(Cluster cluster) {
    List<Group> named = new ArrayList<>();
    for (DataGroup dataGroup : cluster.dataGroups()) {
      Optional<GroupTable> led = dataGroup.queryLeader(new LeaderQuery.ConsumerGroups());
      if (led.isEmpty()) {
        return ServiceResult.rejected(
            CoordinatorErrors.noLeader("data group " + dataGroup.number()));
      }
      led.get().groups().stream().filter(one -> !one.isImplicit()).forEach(named::add);
    }
    return ServiceResult.ok(named);
  }

  private ServiceResult<ClusterBackup> open(
      Cluster cluster, List<Group> groups, BackupRequest request, CommitPause pause)
      throws InterruptedException {
    if (!cluster.awaitCurrentView()) {
      return ServiceResult.rejected(
          ServiceError.of(
                  ErrorCode.NOT_READY,
                  "cluster " + cluster.name() + " cannot say yet which topics it has")
              .retrySoon());
    }
    List<Topic> topics = new ArrayList<>();
    if (request.topics().isEmpty()) {
      cluster.view().topics().stream().filter(topic -> !topic.internal()).forEach(topics::add);
    }
    for (String name : request.topics()) {
      Optional<Topic> topic = cluster.view().topic(name);
      if (topic.isEmpty()) {
        return ServiceResult.rejected(
            ServiceError.of(
                    ErrorCode.TOPIC_NOT_FOUND,
                    "cluster %s has no topic %s"
                        .formatted(cluster.name(), ServiceError.abbreviate(name)))
                .inField("topics"));
      }
      if (topic.get().internal()) {
        return ServiceResult.rejected(
            ServiceError.of(
                    ErrorCode.INTERNAL_TOPIC,
                    "topics whose names start with __ are not backed up by themselves: committed"
                        + " offsets are in every backup")
                .inField("topics"));
      }
      if (!topics.contains(topic.get())) {
        topics.add(topic.get());
      }
    }
    return ClusterBackup.open(
        cluster,
        topics,
        groups,
        request.topics().isEmpty(),
        request.bytesPerSecond(),
        pause,
        () -> running.set(false));
  }
}
