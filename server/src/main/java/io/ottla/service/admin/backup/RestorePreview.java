package io.ottla.service.admin.backup;

import io.ottla.cluster.restore.ReplayedCluster;
import io.ottla.cluster.runtime.Cluster;
import io.ottla.platform.result.ServiceException;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Topic;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The dry run of a restore of topics. It changes nothing. Stateless. */
final class RestorePreview {
  private RestorePreview() {}

  /**
   * Returns the result that a {@link RestoreJob} would have, except that it does not count
   * scheduled events.
   *
   * @param target empty if the restore would create the cluster
   * @throws ServiceException if the job would be rejected before it copies anything
   */
  static RestoreBackup.RestoreResult of(
      Optional<Cluster> target,
      ReplayedCluster backup,
      RestoreBackup.RestoreRequest request,
      TopicHistory history)
      throws IOException {
    if (target.isPresent()) {
      RestorePlan plan = RestorePlan.of(target.get(), backup, request);
      new SchemaRestorer(target.get(), backup.view().schemas(), plan, request.includesAllTopics())
          .check();
    }
    ClusterView view = target.map(Cluster::view).orElse(ClusterView.empty());
    List<Topic> topics = RestorePlan.select(backup.view(), request);
    Set<String> restoredQueues = new TreeSet<>();
    Set<String> otherQueues = new TreeSet<>();
    Map<Long, Long> damagedJobs = backup.giveUpLostJobs(0);
    TopicLoss loss = TopicLoss.NONE;
    for (Topic topic : topics) {
      String name = request.newName().orElse(topic.name());
      var renamed = new Topic(topic.id(), name, topic.groupOfPartition(), topic.config(), 0);
      var copy = new RestorePlan.TopicCopy(topic, backup.offsetRanges(topic), renamed);
      var queues = new QueueRestorer(view, backup, copy, request.replaysQueues(), damagedJobs);
      restoredQueues.addAll(queues.restoredQueues());
      otherQueues.addAll(queues.otherQueues());
      loss = loss.plus(history.compare(backup, copy, queues).loss());
    }
    return new RestoreBackup.RestoreResult(
        request.cluster().orElse(backup.summary().cluster()),
        topics.stream().map(topic -> request.newName().orElse(topic.name())).toList(),
        request.restoresCommits() ? OffsetRestorer.countGroups(backup, topics) : 0,
        List.copyOf(restoredQueues),
        List.copyOf(otherQueues),
        QueueRestorer.findMissing(backup.view(), topics, view),
        0,
        loss,
        backup.summary());
  }
}
