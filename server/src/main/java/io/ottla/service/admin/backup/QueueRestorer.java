package io.ottla.service.admin.backup;

import io.ottla.cluster.backup.restore.ReplayedCluster;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.service.queue.Lease;
import io.ottla.service.queue.Queues;
import io.ottla.state.datagroup.DataCommand.OfQueue;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.RestoreState;
import io.ottla.storage.topic.TopicOrigin;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Restores the progress of queues and webhooks in a topic whose events have been copied. Like a
 * consumer group, a queue is identified by its name. If a deleted topic returns under another name,
 * the queues that have lost jobs with it also consume that name. Not thread-safe.
 */
final class QueueRestorer {
  private static final Logger LOG = LoggerFactory.getLogger(QueueRestorer.class);
  private static final int MAX_COMMANDS_PER_ENTRY = 500;

  private final ClusterView view;
  private final ReplayedCluster backup;
  private final TopicCopy copy;
  private final boolean replays;
  private final Map<Long, Long> damagedBySource;
  private final List<Match> matches = new ArrayList<>();
  private final Map<Long, QueueSource> addedSources = new HashMap<>();

  /**
   * A queue that consumes the topic both in the backup and in the cluster.
   *
   * @param sourceId the id of its source in the cluster
   */
  private record Match(Queue saved, QueueSource savedSource, long sourceId) {}

  /**
   * Finds the queues, without changing anything.
   *
   * @param replays whether the queues deliver all events instead, so that no progress is restored
   * @param damagedBySource the result of {@link ReplayedCluster#giveUpLostJobs}
   */
  QueueRestorer(
      ClusterView view,
      ReplayedCluster backup,
      TopicCopy copy,
      boolean replays,
      Map<Long, Long> damagedBySource) {
    this.view = view;
    this.backup = backup;
    this.copy = copy;
    this.replays = replays;
    this.damagedBySource = damagedBySource;
    if (!replays) {
      for (Queue queue : view.queuesOf(copy.target().name())) {
        match(queue, queue.source(copy.target().name()).orElseThrow()).ifPresent(matches::add);
      }
      view.topicDeletion(copy.source().id())
          .ifPresent(deletion -> deletion.expiredBySource().keySet().forEach(this::addSource));
    }
  }

  /**
   * Adds the topic to the queue of a source, unless it has the topic or a copy, or cannot get it.
   */
  private void addSource(long oldSourceId) {
    Topic topic = copy.target();
    var added = new QueueSource(Lease.randomId(), topic.name(), topic.id(), List.of());
    view.queueOfSource(oldSourceId)
        .filter(queue -> queue.source(topic.name()).isEmpty())
        .filter(queue -> findCopy(view, queue, copy.source()).isEmpty())
        .filter(queue -> Queues.acceptsNewSource(queue, topic))
        .flatMap(queue -> match(queue, added))
        .ifPresent(match -> {
          matches.add(match);
          addedSources.put(oldSourceId, added);
        });
  }

  /**
   * Rejects the restore of a deleted topic under a name that a queue consumes, if that queue has
   * its jobs already from a restore under another name.
   */
  static void requireNoCopy(ClusterView view, Topic source, String name) {
    if (view.topicDeletion(source.id()).isEmpty()) {
      return;
    }
    for (Queue queue : view.queuesOf(name)) {
      Optional<Topic> other = findCopy(view, queue, source);
      if (other.isPresent()) {
        throw new ServiceException(
            ErrorCode.TOPIC_EXISTS,
            ("the topic was already restored as %s, and queue %s would get its jobs twice:"
                    + " delete that topic, or remove it from the queue")
                .formatted(other.get().name(), queue.name()));
      }
    }
  }

  /** Returns a topic of the queue that shares events with the original through restores. */
  private static Optional<Topic> findCopy(ClusterView view, Queue queue, Topic original) {
    Set<UUID> ids = ancestry(original).collect(Collectors.toSet());
    return queue.sources().stream()
        .flatMap(source -> view.topic(source.topic()).stream())
        .filter(topic -> ancestry(topic).anyMatch(ids::contains))
        .findFirst();
  }

  /** Returns the ids of a topic, and of those from which it was restored. */
  private static Stream<UUID> ancestry(Topic topic) {
    return Stream.concat(Stream.of(topic.id()), topic.origins().stream().map(TopicOrigin::topicId));
  }

  /** A state cannot gain or lose order by key. The reconciler applies any other change. */
  private Optional<Match> match(Queue current, QueueSource source) {
    return backup
        .view()
        .queue(current.name())
        .filter(saved -> saved.settings().orderedByKey() == current.settings().orderedByKey())
        .flatMap(saved ->
            saved
                .source(copy.source().name())
                .map(savedSource -> new Match(saved, savedSource, source.id())));
  }

  /** Returns the names of the queues whose progress is restored. */
  Set<String> restoredQueues() {
    return matches.stream().map(match -> match.saved().name()).collect(Collectors.toSet());
  }

  /** Returns the names of the queues that consume the topic without their progress. */
  List<String> otherQueues() {
    Set<String> restored = restoredQueues();
    return view.queuesOf(copy.target().name()).stream()
        .map(Queue::name)
        .filter(name -> !restored.contains(name))
        .toList();
  }

  /** Returns the sources that the queues gain, by the id of their source for the old name. */
  Map<Long, QueueSource> addedSources() {
    return addedSources;
  }

  /** Returns the sorted names of the queues of these topics in a backup that a cluster lacks. */
  static List<String> findMissing(ClusterView backup, List<TopicCopy> topics, ClusterView cluster) {
    return topics.stream()
        .flatMap(copy -> backup.queuesOf(copy.source().name()).stream())
        .map(Queue::name)
        .filter(name -> cluster.queue(name).isEmpty())
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * Returns whether a source of the original topic gets its jobs among the restored events back.
   */
  boolean returnsJobsOf(long sourceId) {
    if (!replays) {
      return matches.stream().anyMatch(match -> match.savedSource().id() == sourceId);
    }
    return view.queueOfSource(sourceId)
        .or(() -> backup.view().queueOfSource(sourceId).flatMap(saved -> view.queue(saved.name())))
        .flatMap(queue -> queue.source(copy.target().name()))
        .isPresent();
  }

  /** Counts the jobs of the original topic whose events are damaged. */
  long damaged() {
    String topic = copy.source().name();
    return backup.view().queuesOf(topic).stream()
        .mapToLong(
            queue -> damagedBySource.getOrDefault(queue.source(topic).orElseThrow().id(), 0L))
        .sum();
  }

  /** Blocks until the states are replicated. */
  void restore(RestoreWriter writer) throws IOException {
    for (int partition = 0; partition < copy.ranges().size(); partition++) {
      restore(partition, writer);
    }
    for (Match match : matches) {
      if (damagedBySource.containsKey(match.savedSource().id())) {
        LOG.warn(
            "queue has lost unfinished events whose only copy is damaged: queue={} topic={}"
                + " expired={}",
            match.saved().name(),
            copy.target().name(),
            damagedBySource.get(match.savedSource().id()));
      }
    }
  }

  private void restore(int partition, RestoreWriter writer) throws IOException {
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
