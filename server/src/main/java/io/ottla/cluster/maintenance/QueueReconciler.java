package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.FeatureLevel;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Queue;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.metadata.Topic;
import io.ottla.state.queue.DeliveryRules;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.ThrottleCommand;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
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
  private final LongSupplier guardedMs;
  private final Map<Integer, Pass> previousByGroup = new HashMap<>();

  /**
   * What a pass has seen.
   *
   * @param expectedOpens the table's count of open commands once those of the pass are applied
   * @param differing the states that did not match the view
   * @param opened the states that the pass has opened or configured
   */
  private record Pass(
      ClusterView view,
      long term,
      long expectedOpens,
      Set<QueueKey> differing,
      Map<QueueKey, Desired> opened) {
    /** The count alone would miss an unexpected command that takes the place of a lost one. */
    boolean explains(QueueTable table, long appliedOpens) {
      return appliedOpens == expectedOpens
          && opened.keySet().stream().allMatch(key -> opened.get(key).matches(table, key));
    }
  }

  /** What the metadata demands of a state. It has no command if the state should be absent. */
  private record Desired(Optional<QueueCommand.Open> open, DeliveryRules rules, long holdEndMs) {
    static final Desired ABSENT = new Desired(Optional.empty(), DeliveryRules.NONE, 0);

    boolean matches(QueueTable table, QueueKey key) {
      return table.matches(key, open)
          && table.deliveryRules(key).equals(rules)
          && table.holdEndMs(key) == holdEndMs;
    }
  }

  /**
   * Creates a reconciler.
   *
   * @param readBarrier blocks until the view is current, and returns whether that succeeded
   */
  QueueReconciler(
      Supplier<ClusterView> views, BooleanSupplier readBarrier, LongSupplier guardedMs) {
    this.views = views;
    this.guardedMs = guardedMs;
    this.readBarrier = readBarrier;
  }

  /**
   * Returns the commands that open, upgrade and close queues, or change their owners, rules or
   * holds. Like the drop of a partition, a close or a change requires a read barrier, and so may
   * block.
   */
  List<DataCommand> diff(int group, long term, int featureLevel, QueueTable table) {
    ClusterView view = views.get();
    long opens = table.appliedOpens();
    Set<QueueKey> differing = keysToCompare(group, term, view, table, opens);
    differing.removeIf(
        key -> isRestoring(view, key) || desired(view, group, key).matches(table, key));
    boolean mayChange = differing.stream().anyMatch(table::contains) && readBarrier.getAsBoolean();
    ClusterView latestView = views.get();
    List<DataCommand> commands = new ArrayList<>();
    boolean upgrades = featureLevel >= FeatureLevel.V2_0;
    if (upgrades) {
      table.legacyKeys().forEach(key -> commands.add(upgrade(key)));
    }
    Map<QueueKey, Desired> opened = new HashMap<>();
    for (QueueKey key : differing) {
      Desired desired = desired(latestView, group, key);
      if (isRestoring(latestView, key)
          || desired.matches(table, key)
          || (!mayChange && table.contains(key))) {
        continue;
      }
      if (desired.open().isEmpty()) {
        commands.add(new DataCommand.OfQueue(key, new QueueCommand.Close()));
        continue;
      }
      opened.put(key, desired);
      if (!table.matches(key, desired.open())) {
        commands.add(new DataCommand.OfQueue(key, desired.open().get()));
        opens++;
      }
      if (upgrades && !table.contains(key)) {
        commands.add(upgrade(key));
      }
      if (!table.deliveryRules(key).equals(desired.rules())) {
        commands.add(new DataCommand.OfQueue(key, new QueueCommand.Configure(desired.rules())));
        opens++;
      }
      if (table.holdEndMs(key) != desired.holdEndMs()) {
        long delayMs = Math.max(0, desired.holdEndMs() - guardedMs.getAsLong());
        commands.add(
            new DataCommand.OfQueue(key, new ThrottleCommand.Hold(desired.holdEndMs(), delayMs)));
        opens++;
      }
    }
    previousByGroup.put(group, new Pass(view, term, opens, differing, opened));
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

  private static Desired desired(ClusterView view, int group, QueueKey key) {
    Topic topic = view.topic(key.topicId()).orElse(null);
    Queue queue = view.queueOfSource(key.sourceId()).orElse(null);
    if (topic == null
        || queue == null
        || key.partition() >= topic.partitions()
        || topic.groupOfPartition().get(key.partition()) != group) {
      return Desired.ABSENT;
    }
    return queue.sources().stream()
        .filter(source -> source.id() == key.sourceId())
        .findFirst()
        .map(source ->
            new Desired(
                Optional.of(queue.openCommand(source, topic, key.partition())),
                queue.settings().delivery().rules(),
                queue.holds().endMs(topic.name())))
        .orElse(Desired.ABSENT);
  }
}
