package io.ottla.broker.backup;

import io.ottla.broker.answer.Answer;
import io.ottla.broker.answer.Refusal;
import io.ottla.broker.answer.RefusalCode;
import io.ottla.broker.coordinate.GroupRefusals;
import io.ottla.broker.coordinate.LeaderWait;
import io.ottla.broker.host.Cluster;
import io.ottla.broker.host.Deployment;
import io.ottla.broker.serve.DataGroup;
import io.ottla.broker.serve.LeaderQuestion;
import io.ottla.groups.state.Group;
import io.ottla.groups.state.GroupTable;
import io.ottla.metadata.Topic;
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
  public Answer<ClusterBackup> open(BackupRequest request) throws InterruptedException {
    if (!running.compareAndSet(false, true)) {
      return Answer.refused(
          RefusalCode.BACKUP_RUNNING, "a backup is running already, and there is one at a time");
    }
    boolean isOpen = false;
    try {
      Answer<ClusterBackup> opened =
          switch (deployment.readyCluster(Optional.of(request.cluster()))) {
            case Answer.Ok<Cluster>(Cluster cluster) -> open(cluster, request);
            case Answer.Refused<Cluster>(Refusal refusal) -> Answer.refused(refusal);
          };
      isOpen = opened instanceof Answer.Ok<ClusterBackup>;
      return opened;
    } finally {
      if (!isOpen) {
        running.set(false);
      }
    }
  }

  /** Looks at the commits before anything else, so that none is newer than topics or events. */
  private Answer<ClusterBackup> open(Cluster cluster, BackupRequest request)
      throws InterruptedException {
    try (CommitPause pause = new CommitPause(cluster)) {
      return switch (pause.begin().then(_ -> LeaderWait.in(cluster, () -> namedGroups(cluster)))) {
        case Answer.Ok<List<Group>>(List<Group> groups) -> open(cluster, groups, request, pause);
        case Answer.Refused<List<Group>>(Refusal refusal) -> Answer.refused(refusal);
      };
    }
  }

  private static Answer<List<Group>> namedGroups(Cluster cluster) {
    List<Group> named = new ArrayList<>();
    for (DataGroup dataGroup : cluster.dataGroups()) {
      Optional<GroupTable> led = dataGroup.ask(new LeaderQuestion.ConsumerGroups());
      if (led.isEmpty()) {
        return Answer.refused(GroupRefusals.noLeader("data group " + dataGroup.number()));
      }
      led.get().groups().stream().filter(one -> !one.isOfOneAlone()).forEach(named::add);
    }
    return Answer.ok(named);
  }

  private Answer<ClusterBackup> open(
      Cluster cluster, List<Group> groups, BackupRequest request, CommitPause pause)
      throws InterruptedException {
    if (!cluster.provesView()) {
      return Answer.refused(
          Refusal.of(
                  RefusalCode.NOT_READY,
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
        return Answer.refused(
            Refusal.of(
                    RefusalCode.TOPIC_NOT_FOUND,
                    "cluster %s has no topic %s".formatted(cluster.name(), Refusal.repeated(name)))
                .inField("topics"));
      }
      if (topic.get().internal()) {
        return Answer.refused(
            Refusal.of(
                    RefusalCode.INTERNAL_TOPIC,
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
