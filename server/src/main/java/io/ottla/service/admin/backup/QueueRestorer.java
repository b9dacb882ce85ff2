package io.ottla.service.admin.backup;

import io.ottla.cluster.restore.ReplayedCluster;
import io.ottla.state.datagroup.DataCommand.OfQueue;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.RestoreState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the progress of queues and webhooks in a topic whose events have been copied. Like a
 * consumer group, a queue is identified by its name. Not thread-safe.
 */
final class QueueRestorer {
  private static final Logger LOG = LoggerFactory.getLogger(QueueRestorer.class);
  private static final int MAX_COMMANDS_PER_ENTRY = 500;

  private final ReplayedCluster backup;
  private final RestoreWriter writer;
  private final RestorePlan.TopicCopy copy;
  private final List<Match> matches = new ArrayList<>();

  /**
   * A queue that consumes the topic both in the backup and in the cluster.
   *
   * @param sourceId the id of its source in the cluster
   */
  private record Match(Queue saved, QueueSource savedSource, long sourceId) {}

  QueueRestorer(
      ClusterView view, ReplayedCluster backup, RestoreWriter writer, RestorePlan.TopicCopy copy) {
    this.backup = backup;
    this.writer = writer;
    this.copy = copy;
    view.queuesOf(copy.target().name()).forEach(queue -> match(queue).ifPresent(matches::add));
  }

  private Optional<Match> match(Queue current) {
    long sourceId = current.source(copy.target().name()).orElseThrow().id();
    return findSaved(backup.view(), copy.source(), current)
        .map(saved -> new Match(saved, saved.source(copy.source().name()).orElseThrow(), sourceId));
  }

  /**
   * Returns the queue in a backup whose progress in a topic this one would get. A state cannot gain
   * or lose order by key. The reconciler applies any other change.
   */
  static Optional<Queue> findSaved(ClusterView backup, Topic topic, Queue current) {
    return backup
        .queue(current.name())
        .filter(saved -> saved.settings().orderedByKey() == current.settings().orderedByKey())
        .filter(saved -> saved.source(topic.name()).isPresent());
  }

  /** Returns the sorted names of the queues of these topics in a backup that a cluster lacks. */
  static List<String> findMissing(ClusterView backup, List<Topic> topics, ClusterView cluster) {
    return topics.stream()
        .flatMap(topic -> backup.queuesOf(topic.name()).stream())
        .map(Queue::name)
        .filter(name -> cluster.queue(name).isEmpty())
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Blocks until the states are replicated, and returns the names of their queues.
   *
   * @param lostJobs the result of {@link ReplayedCluster#giveUpLostJobs}
   */
  Set<String> restore(Map<Long, Long> lostJobs) throws IOException {
    for (int partition = 0; partition < copy.ranges().size(); partition++) {
      restore(partition);
    }
    for (Match match : matches) {
      if (lostJobs.containsKey(match.savedSource().id())) {
        LOG.warn(
            "queue has lost unfinished events whose only copy is damaged: queue={} topic={}"
                + " expired={}",
            match.saved().name(),
            copy.target().name(),
            lostJobs.get(match.savedSource().id()));
      }
    }
    return matches.stream().map(match -> match.saved().name()).collect(Collectors.toSet());
  }

  private void restore(int partition) throws IOException {
    int group = copy.target().groupOfPartition().get(partition);
    List<OfQueue> commands = new ArrayList<>();
    int entryBytes = 0;
    for (Match match : matches) {
      QueueKey key = new QueueKey(copy.target().id(), partition, match.sourceId());
      for (RestoreState chunk : export(match, partition)) {
        commands.add(new OfQueue(key, chunk));
        entryBytes += chunk.chunk().remaining();
        if (entryBytes >= RestoreState.MAX_CHUNK_BYTES
            || commands.size() == MAX_COMMANDS_PER_ENTRY) {
          writer.apply(group, commands);
          commands = new ArrayList<>();
          entryBytes = 0;
        }
      }
    }
    if (!commands.isEmpty()) {
      writer.apply(group, commands);
    }
  }

  private List<RestoreState> export(Match match, int partition) {
    Topic topic = copy.source();
    LogBounds.Bounds range = copy.ranges().get(partition);
    return backup
        .queues(topic, partition)
        .export(
            new QueueKey(topic.id(), partition, match.savedSource().id()),
            match.saved().openCommand(match.savedSource(), topic, partition),
            range.startOffset(),
            range.endOffset(),
            RestoreState.MAX_CHUNK_BYTES);
  }
}
