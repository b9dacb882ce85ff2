package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Computes the commands that make the queue states of the data groups match the metadata. Used only
 * by the {@link Reconciler}'s thread.
 *
 * <p>A pass compares only the states whose queue has changed, or that differed in the previous
 * pass. It compares all of them after a change that can affect any: a new term, a changed topic, or
 * an open command that this class did not expect, such as a client's reset or a delayed proposal.
 */
final class QueueReconciler {
  private final Supplier<ClusterView> views;
  private final BooleanSupplier readBarrier;
  private final Map<Integer, Pass> previousByGroup = new HashMap<>();

  /**
   * What a pass has seen.
   *
   * @param expectedOpens the table's count of open commands once those of the pass are applied
   * @param differing the states that did not match the view
   * @param opened the open commands of the pass
   */
  private record Pass(
      ClusterView view,
      long term,
      long expectedOpens,
      Set<QueueKey> differing,
      Map<QueueKey, Optional<QueueCommand.Open>> opened) {
    /** The count alone would miss an unexpected command that takes the place of a lost one. */
    boolean explains(QueueTable table, long appliedOpens) {
      return appliedOpens == expectedOpens
          && opened.keySet().stream().allMatch(key -> table.matches(key, opened.get(key)));
    }
  }

  /**
   * Creates a reconciler.
   *
   * @param readBarrier blocks until the view is current, and returns whether that succeeded
   */
  QueueReconciler(Supplier<ClusterView> views, BooleanSupplier readBarrier) {
    this.views = views;
    this.readBarrier = readBarrier;
  }

  /**
   * Returns the commands that open, upgrade and close queues, or change their owners or filters.
   * Like the drop of a partition, a close or a change requires a read barrier, and so may block.
   */
  List<DataCommand> diff(int group, long term, int featureLevel, QueueTable table) {
    ClusterView view = views.get();
    long opens = table.appliedOpens();
    Set<QueueKey> differing = keysToCompare(group, term, view, table, opens);
    differing.removeIf(
        key -> isRestoring(view, key) || table.matches(key, desired(view, group, key)));
    boolean mayChange = differing.stream().anyMatch(table::contains) && readBarrier.getAsBoolean();
    ClusterView latestView = views.get();
    List<DataCommand> commands = new ArrayList<>();
    boolean upgrades = featureLevel >= FeatureLevel.V2_0;
    if (upgrades) {
      table.legacyKeys().forEach(key -> commands.add(upgrade(key)));
    }
    Map<QueueKey, Optional<QueueCommand.Open>> opened = new HashMap<>();
    for (QueueKey key : differing) {
      Optional<QueueCommand.Open> open = desired(latestView, group, key);
      if (!isRestoring(latestView, key)
          && !table.matches(key, open)
          && (mayChange || !table.contains(key))) {
        commands.add(
            new DataCommand.OfQueue(key, open.isEmpty() ? new QueueCommand.Close() : open.get()));
        if (open.isPresent()) {
          opened.put(key, open);
          if (upgrades && !table.contains(key)) {
            commands.add(upgrade(key));
          }
        }
      }
    }
    previousByGroup.put(group, new Pass(view, term, opens + opened.size(), differing, opened));
    return commands;
  }

  private static DataCommand upgrade(QueueKey key) {
    return new DataCommand.OfQueue(key, new QueueCommand.Upgrade());
  }

  /**
   * Returns whether all states of the group matched the metadata in its last pass. An empty diff
   * does not imply that, because its read barrier may have failed.
   */
  boolean isConverged(int group) {
    Pass previous = previousByGroup.get(group);
    return previous != null && previous.differing().isEmpty();
  }

  private Set<QueueKey> keysToCompare(
      int group, long term, ClusterView view, QueueTable table, long opens) {
    Pass previous = previousByGroup.get(group);
    Set<QueueKey> keys = new HashSet<>();
    if (previous == null
        || previous.term() != term
        || !previous.explains(table, opens)
        || view.topicsChangedSince(previous.view().appliedIndex()).filter(Set::isEmpty).isEmpty()) {
      keys.addAll(table.keys());
      view.queues().forEach(queue -> addKeys(view, group, queue, keys));
      return keys;
    }
    keys.addAll(previous.differing());
    for (String name : view.queuesChangedSince(previous.view())) {
      previous.view().queue(name).ifPresent(queue -> addKeys(view, group, queue, keys));
      view.queue(name).ifPresent(queue -> addKeys(view, group, queue, keys));
    }
    return keys;
  }

  private static void addKeys(ClusterView view, int group, Queue queue, Collection<QueueKey> keys) {
    for (QueueSource source : queue.sources()) {
      Topic topic = view.topic(source.topic()).orElse(null);
      for (int partition = 0; topic != null && partition < topic.partitions(); partition++) {
        if (topic.groupOfPartition().get(partition) == group) {
          keys.add(new QueueKey(topic.id(), partition, source.id()));
        }
      }
    }
  }

  /** A restore adds the states of its topics before they become visible. */
  private static boolean isRestoring(ClusterView view, QueueKey key) {
    return view.restoringTopic(key.topicId()).isPresent();
  }

  /** Returns the command that opens a state, or empty if the group should not have it. */
  private static Optional<QueueCommand.Open> desired(ClusterView view, int group, QueueKey key) {
    Topic topic = view.topic(key.topicId()).orElse(null);
    Queue queue = view.queueOfSource(key.sourceId()).orElse(null);
    if (topic == null
        || queue == null
        || key.partition() >= topic.partitions()
        || topic.groupOfPartition().get(key.partition()) != group) {
      return Optional.empty();
    }
    return queue.sources().stream()
        .filter(source -> source.id() == key.sourceId())
        .findFirst()
        .map(source -> queue.openCommand(source, topic, key.partition()));
  }
}
