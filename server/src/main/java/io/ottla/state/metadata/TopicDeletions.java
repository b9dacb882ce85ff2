package io.ottla.state.metadata;

import io.ottla.platform.time.ClockReading;
import io.ottla.state.metadata.MetadataCommand.DeleteTopic;
import io.ottla.state.metadata.MetadataCommand.FinishRestore.Undo;
import io.ottla.state.metadata.Queue.QueueSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Applies the deletion of a topic, and its undo, to a view. Stateless.
 *
 * <p>Invariant: a queue counts the jobs that a deletion removes as expired, until a restore of that
 * same topic brings them back. No other deletion or restore changes that part of the count.
 */
final class TopicDeletions {
  private TopicDeletions() {}

  static ClusterView delete(ClusterView view, Topic topic, DeleteTopic command, ClockReading now) {
    boolean areOffsetsFinal =
        now.guardedMs() < command.fencedUntilMs()
            && command.endOffsets().size() == topic.partitions();
    List<TopicDeletion> deletions = new ArrayList<>(view.topicDeletions());
    deletions.add(
        new TopicDeletion(
            topic.id(),
            topic.name(),
            now.wallMs(),
            now.guardedMs(),
            areOffsetsFinal ? command.endOffsets() : List.of(),
            command.expiredBySource()));
    ClusterView updated = view.without(topic).withDeletions(deletions);
    for (var loss : command.expiredBySource().entrySet()) {
      long sourceId = loss.getKey();
      updated =
          updateQueue(
              updated,
              sourceId,
              queue -> queue.plusExpired(sourceId, loss.getValue(), now.wallMs()));
    }
    return updated;
  }

  static ClusterView undo(ClusterView view, Undo undo, ClockReading now) {
    ClusterView updated = view;
    for (var added : undo.addedSources().entrySet()) {
      updated = updateQueue(updated, added.getKey(), queue -> plusSource(queue, added.getValue()));
    }
    TopicDeletion deletion = view.topicDeletion(undo.topicId()).orElse(null);
    if (deletion == null) {
      return updated;
    }
    List<TopicDeletion> deletions = new ArrayList<>(view.topicDeletions());
    if (undo.isComplete()) {
      deletions.remove(deletion);
    } else {
      deletions.set(deletions.indexOf(deletion), deletion.withExpired(undo.expiredBySource()));
    }
    for (var loss : deletion.expiredBySource().entrySet()) {
      long sourceId = loss.getKey();
      long missing = undo.expiredBySource().getOrDefault(sourceId, 0L);
      long lossMs = missing > 0 ? now.wallMs() : latestLossMs(deletions, sourceId);
      updated =
          updateQueue(
              updated,
              sourceId,
              queue -> queue.plusExpired(sourceId, missing - loss.getValue(), lossMs));
    }
    return updated.withDeletions(deletions);
  }

  /** Returns the time of the last deletion by which a source still lacks jobs, or 0. */
  private static long latestLossMs(List<TopicDeletion> deletions, long sourceId) {
    return deletions.stream()
        .filter(deletion -> deletion.expiredBySource().getOrDefault(sourceId, 0L) > 0)
        .mapToLong(TopicDeletion::deletedAtMs)
        .max()
        .orElse(0);
  }

  private static Queue plusSource(Queue queue, QueueSource source) {
    List<QueueSource> sources = new ArrayList<>(queue.sources());
    sources.add(source);
    return queue.consumes(source.topic()) ? queue : queue.with(sources);
  }

  /** Does nothing if no queue has the source any longer. */
  private static ClusterView updateQueue(
      ClusterView view, long sourceId, UnaryOperator<Queue> update) {
    return view.queueOfSource(sourceId)
        .map(queue -> view.withQueue(queue.name(), Optional.of(update.apply(queue))))
        .orElse(view);
  }
}
