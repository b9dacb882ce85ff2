package io.ottla.state.metadata;

import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.limit.UsageReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Measures the metadata against its limits. Stateless.
 *
 * <p>Invariant: no command increases a kind's usage beyond its limit, or an owner's usage beyond
 * its fair share. The views before and after a command are compared, so this includes indirect
 * growth, such as adding partitions to a topic that queues consume. Only a manual recovery is
 * exempt, because its partitions already exist.
 */
public final class MetadataUsage {
  private MetadataUsage() {}

  /** Returns the usage of each kind of state in the metadata group. */
  public static List<StateUsage> of(ClusterView view) {
    UsageReport report = new UsageReport();
    for (StateKind kind : StateKind.inScope(StateKind.Scope.METADATA_GROUP)) {
      byHolder(kind, view).forEach((holder, used) -> report.add(kind, holder, used));
    }
    return report.summarize(StateKind.Scope.METADATA_GROUP, view.limits());
  }

  /** Returns the usage of one kind of state in the metadata group. */
  public static long used(StateKind kind, ClusterView view) {
    return byHolder(kind, view).values().stream().mapToLong(Long::longValue).sum();
  }

  /** Checks the change that a command has made to the view. */
  static Optional<LimitExceeded> check(
      ClusterView before, MetadataCommand command, ClusterView after) {
    return switch (command) {
      case MetadataCommand.RegisterProducer register ->
          checkRegistration(
              StateKind.PRODUCERS, before, register.owner(), before.producers().size());
      case MetadataCommand.RegisterConsumer register ->
          checkRegistration(
              StateKind.CONSUMERS, before, register.owner(), before.consumers().size());
      case MetadataCommand.ReplaceIncomingWebhook _ ->
          checkGrowth(StateKind.INCOMING_WEBHOOKS, before, after);
      case MetadataCommand.ReplaceSchedule _ -> checkGrowth(StateKind.SCHEDULES, before, after);
      case MetadataCommand.ChangeSchemas _ -> checkGrowth(StateKind.SCHEMAS, before, after);
      case MetadataCommand.StartErasure _ -> checkGrowth(StateKind.ERASURES, before, after);
      case MetadataCommand.PutTopics _, MetadataCommand.UnregisterConsumer _ -> Optional.empty();
      default ->
          checkPartitions(before, after)
              .or(() -> checkGrowth(StateKind.QUEUES, before, after))
              .or(() -> checkGrowth(StateKind.QUEUE_PARTITIONS, before, after));
    };
  }

  private static Optional<LimitExceeded> checkRegistration(
      StateKind kind, ClusterView view, Owner owner, long used) {
    long held = byHolder(kind, view).getOrDefault(owner.id(), 0L);
    return view.limits().check(kind, owner.id(), held, used, 1);
  }

  /** Partitions have no fair share, so the topics need not be compared while the total fits. */
  private static Optional<LimitExceeded> checkPartitions(ClusterView before, ClusterView after) {
    long used =
        after.partitionUsage()
            + after.restoringTopics().stream().mapToLong(Topic::partitionUsage).sum();
    return used <= before.limits().of(StateKind.PARTITIONS)
        ? Optional.empty()
        : checkGrowth(StateKind.PARTITIONS, before, after);
  }

  private static Optional<LimitExceeded> checkGrowth(
      StateKind kind, ClusterView before, ClusterView after) {
    Map<String, Long> heldBefore = byHolder(kind, before);
    SortedMap<String, Long> heldAfter = byHolder(kind, after);
    long usedAfter = heldAfter.values().stream().mapToLong(Long::longValue).sum();
    for (Map.Entry<String, Long> holder : heldAfter.entrySet()) {
      long held = heldBefore.getOrDefault(holder.getKey(), 0L);
      long growth = holder.getValue() - held;
      Optional<LimitExceeded> exceeded =
          before.limits().check(kind, holder.getKey(), held, usedAfter - growth, growth);
      if (exceeded.isPresent()) {
        return exceeded;
      }
    }
    return Optional.empty();
  }

  private static SortedMap<String, Long> byHolder(StateKind kind, ClusterView view) {
    return switch (kind) {
      case PARTITIONS ->
          partitionsByTopic(
              Stream.concat(view.topics().stream(), view.restoringTopics().stream()),
              Topic::partitionUsage);
      case PRODUCERS -> view.producerIndex().countByOwner();
      case CONSUMERS -> view.consumerIndex().countByOwner();
      case QUEUES -> new TreeMap<>(view.queueIndex().usageByOwner());
      case QUEUE_PARTITIONS -> queuePartitionsByOwner(view);
      case INCOMING_WEBHOOKS -> new TreeMap<>(Map.of("", (long) view.incomingWebhooks().size()));
      case SCHEDULES -> view.scheduleIndex().bytesByOwner();
      case ERASURES -> new TreeMap<>(Map.of("", view.erasures().heapBytes()));
      case SCHEMAS -> new TreeMap<>(view.schemas().usageByHolder());
      default -> throw new IllegalArgumentException("not stored in the metadata: " + kind);
    };
  }

  private static SortedMap<String, Long> partitionsByTopic(
      Stream<Topic> topics, ToLongFunction<Topic> count) {
    SortedMap<String, Long> partitions = new TreeMap<>();
    topics.forEach(topic -> partitions.merge(topic.name(), count.applyAsLong(topic), Long::sum));
    return partitions;
  }

  /** The partitions of a deleted topic count while a queue has their start offsets. */
  private static SortedMap<String, Long> queuePartitionsByOwner(ClusterView view) {
    Map<String, Long> restoring =
        partitionsByTopic(view.restoringTopics().stream(), Topic::partitions);
    SortedMap<String, Long> usage = new TreeMap<>();
    for (var sources : view.queueIndex().sourceCounts().entrySet()) {
      QueueIndex.SourceGroup group = sources.getKey();
      long partitions =
          view.topic(group.topic()).map(Topic::partitions).orElse(0)
              + restoring.getOrDefault(group.topic(), 0L);
      long count = sources.getValue() * Math.max(group.startOffsetCount(), partitions);
      usage.merge(group.ownerId(), count, Long::sum);
    }
    return usage;
  }
}
