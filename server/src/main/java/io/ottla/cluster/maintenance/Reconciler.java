package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Queue.QueueSource;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.LeaderReplica;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.SplitCheckpoints;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes each data group hold exactly the partitions and queues that the metadata wants. It compares
 * the leader's partitions with the view, and submits idempotent creates, alterations and drops
 * until they match. Each cluster has one thread for this. It runs a pass after each change, and
 * once a second while the deployment is active.
 *
 * <p>Always true: a partition is dropped only if its topic can never be visible again. The metadata
 * knows a topic before any group has its partitions, also one that is being restored, and its UUID
 * is never reused. So it is enough that a view lacks the topic, if that view is proven to be newer
 * than the partition.
 *
 * <p>A restore that no request on the leading node runs has lost its process or its lead, and is
 * abandoned. If its request goes on elsewhere, that request is refused.
 */
public final class Reconciler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);
  private static final Duration IDLE = Duration.ofSeconds(1);
  private static final Duration PATIENCE = Duration.ofSeconds(5);
  private static final Duration LOOK_ELSEWHERE = Duration.ofMillis(20);
  private static final int COMMANDS_PER_ENTRY = 500;

  private final ServingCluster cluster;
  private final Loop loop;
  private final WakeupSignal nudge;
  private final Object monitor = new Object();
  private boolean closed; // guarded by monitor
  private long passes; // guarded by monitor

  Reconciler(ServingCluster cluster, IdleTracker activity) {
    this.nudge = new WakeupSignal(activity);
    this.cluster = cluster;
    this.loop = Loop.create(Thread.ofVirtual(), "reconciler-" + cluster.name(), this::turn);
  }

  void start() {
    loop.start();
  }

  /** Asks for another pass soon, since something changed. Never blocks. */
  public void nudge() {
    nudge.signal();
  }

  /** Returns the number of completed passes. */
  public long passes() {
    synchronized (monitor) {
      return passes;
    }
  }

  /**
   * Waits until more than {@code seen} passes are complete. Returns early at the deadline, or if
   * the reconciler is closed. The passes of other nodes are not told here, so it then returns soon.
   */
  public void awaitPassAfter(long seen, long deadlineNanos) throws InterruptedException {
    if (cluster.isSpread()) {
      Thread.sleep(LOOK_ELSEWHERE);
      return;
    }
    synchronized (monitor) {
      long remaining = deadlineNanos - System.nanoTime();
      while (passes <= seen && !closed && remaining > 0) {
        TimeUnit.NANOSECONDS.timedWait(monitor, remaining);
        remaining = deadlineNanos - System.nanoTime();
      }
    }
  }

  /** Returns whether each partition of the topic exists on the leader of its group. */
  public boolean isServed(Topic topic) {
    return configs(topic)
        .filter(present -> IntStream.range(0, topic.partitions()).allMatch(present::containsKey))
        .isPresent();
  }

  /**
   * Returns whether each partition of the topic exists on the leader of its group, with the topic's
   * settings.
   */
  public boolean isConfigured(Topic topic) {
    PartitionConfig wanted = PartitionConfig.of(topic.config());
    return configs(topic)
        .filter(
            present ->
                IntStream.range(0, topic.partitions())
                    .mapToObj(present::get)
                    .allMatch(wanted::equals))
        .isPresent();
  }

  /**
   * Returns whether all data groups of the topic have a leader, and no leader has a partition of
   * the topic any more.
   */
  public boolean isGone(Topic topic) {
    return configs(topic).filter(Map::isEmpty).isPresent();
  }

  /** Returns the topic's partitions at their leaders; empty if one of its groups has none. */
  private Optional<Map<Integer, PartitionConfig>> configs(Topic topic) {
    Map<Integer, PartitionConfig> present = new HashMap<>();
    for (int number :
        new HashSet<>(cluster.view().topic(topic.id()).orElse(topic).groupOfPartition())) {
      var ofGroup = cluster.dataGroup(number).ask(new LeaderQuery.TopicConfigs(topic.id()));
      if (ofGroup.isEmpty()) {
        return Optional.empty();
      }
      present.putAll(ofGroup.get());
    }
    return Optional.of(present);
  }

  private boolean turn() throws InterruptedException {
    nudge.await(IDLE);
    pass();
    return !isClosed();
  }

  private boolean isClosed() {
    synchronized (monitor) {
      return closed;
    }
  }

  private void pass() throws InterruptedException {
    if (cluster.viewIsCurrent()) {
      abandonLostRestore();
      for (DataGroup group : cluster.dataGroups()) {
        reconcileOrComplain(group);
      }
    }
    synchronized (monitor) {
      passes++;
      monitor.notifyAll();
    }
  }

  private void abandonLostRestore() {
    // In this order: a restore runs here before the view has it.
    Optional<Topic> restoring = cluster.view().restoringTopics().stream().findAny();
    if (restoring.isPresent() && cluster.isAdministeredHere() && !cluster.isRestoredHere()) {
      var answer =
          cluster.submit(new MetadataCommand.AbandonRestore(restoring.get().id()), PATIENCE);
      LOG.info("restore abandoned: cluster={} outcome={}", cluster.name(), answer);
    }
  }

  /**
   * Reconciles one group, and logs a failure so that the other groups continue. The next pass tries
   * again.
   */
  private void reconcileOrComplain(DataGroup group) throws InterruptedException {
    try {
      reconcile(group);
    } catch (RuntimeException | Error e) {
      LOG.error("not reconciled: cluster={} group={}", cluster.name(), group.number(), e);
    }
  }

  private void reconcile(DataGroup group) throws InterruptedException {
    // A later leader may have a newer view, so nothing that is decided here must reach it.
    Optional<Leadership> leadership = group.replication().leadership();
    Optional<LeaderReplica> led = group.ledHere();
    if (led.isEmpty() || leadership.isEmpty() || !cluster.viewIsCurrent()) {
      return;
    }
    Map<PartitionId, PartitionConfig> present = led.get().configs();
    List<DataCommand> commands = difference(group.number(), present, cluster.view());
    if (commands.stream().anyMatch(DataCommand.DropPartition.class::isInstance)) {
      if (!cluster.provesView()) {
        return;
      }
      commands = difference(group.number(), present, cluster.view());
    }
    commands.addAll(queueDifference(group.number(), led.get().queues().keys()));
    // This reads the view last, and goes alone. So the group gets commands of older views only
    // before
    // its split, and those of newer views only after it.
    commands =
        splitStep(group.number(), led.get().splitCheckpoints()).map(List::of).orElse(commands);
    if (led.get().queues().hasElapsedDelays(cluster.clock().millis())) {
      group.accumulator().submitAndAwait(List.of());
    }
    for (int from = 0; from < commands.size(); from += COMMANDS_PER_ENTRY) {
      List<DataCommand> part =
          commands.subList(from, Math.min(from + COMMANDS_PER_ENTRY, commands.size()));
      var outcome = group.accumulator().submitInTerm(leadership.get().term(), part);
      LOG.debug(
          "reconciled: cluster={} group={} commands={} outcome={}",
          cluster.name(),
          group.number(),
          part.size(),
          outcome);
    }
  }

  /**
   * Returns the command that hands partitions to the group's children, or that drops them once the
   * children have them.
   */
  private Optional<DataCommand> splitStep(int group, SplitCheckpoints seeds) {
    ClusterView view = cluster.view();
    ClusterIdentity identity = view.identity().orElseThrow();
    int size = identity.dataGroupCount();
    if (group > identity.parentCount() || seeds.groupCount() >= size) {
      return seeds.isAvailableFor(size) && cluster.hasFinishedSplit(size)
          ? Optional.of(new DataCommand.DropSplitCheckpoints(size))
          : Optional.empty();
    }
    SortedMap<Integer, List<PartitionId>> children = new TreeMap<>();
    for (int child = group + identity.parentCount();
        child <= size;
        child += identity.parentCount()) {
      children.put(child, new ArrayList<>());
    }
    for (Topic topic : view.topics()) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        List<PartitionId> ofChild = children.get(topic.groupOfPartition().get(partition));
        if (ofChild != null) {
          ofChild.add(new PartitionId(topic.id(), partition));
        }
      }
    }
    return Optional.of(new DataCommand.SplitGroup(size, children));
  }

  /** Returns the commands that open and close queues. A close needs the same proof as a drop. */
  private List<DataCommand> queueDifference(int group, Set<QueueKey> present)
      throws InterruptedException {
    boolean closes = !wantedQueues(group).keySet().containsAll(present) && cluster.provesView();
    Map<QueueKey, QueueCommand> changes = wantedQueues(group);
    for (QueueKey key : present) {
      if (changes.remove(key) == null && closes) {
        changes.put(key, new QueueCommand.Close());
      }
    }
    List<DataCommand> commands = new ArrayList<>();
    changes.forEach((key, change) -> commands.add(new DataCommand.OfQueue(key, change)));
    return commands;
  }

  private Map<QueueKey, QueueCommand> wantedQueues(int group) {
    ClusterView view = cluster.view();
    Map<QueueKey, QueueCommand> wanted = new HashMap<>();
    for (QueueSource source : view.queues().stream().flatMap(q -> q.sources().stream()).toList()) {
      Topic topic = view.topic(source.topic()).orElse(null);
      for (int partition = 0; topic != null && partition < topic.partitions(); partition++) {
        if (topic.groupOfPartition().get(partition) == group) {
          wanted.put(
              new QueueKey(topic.id(), partition, source.id()),
              new QueueCommand.Open(source.startOffset(topic, partition), false));
        }
      }
    }
    return wanted;
  }

  /**
   * Returns the commands that make a group match the view. The partitions of topics that are being
   * restored are left alone.
   */
  private static List<DataCommand> difference(
      int group, Map<PartitionId, PartitionConfig> present, ClusterView view) {
    List<DataCommand> commands = new ArrayList<>();
    Set<PartitionId> wanted = new HashSet<>();
    for (Topic topic : view.restoringTopics()) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        wanted.add(new PartitionId(topic.id(), partition));
      }
    }
    for (Topic topic : view.topics()) {
      PartitionConfig config = PartitionConfig.of(topic.config());
      for (int partition = 0; partition < topic.partitions(); partition++) {
        PartitionId id = new PartitionId(topic.id(), partition);
        if (view.identity().orElseThrow().parentCount() > 0
            || topic.groupOfPartition().get(partition) == group) {
          wanted.add(id); // one of a child is handed over, and never dropped
        }
        if (topic.groupOfPartition().get(partition) != group) {
          continue;
        }
        if (!present.containsKey(id)) {
          commands.add(
              new DataCommand.CreatePartition(topic.id(), topic.name(), partition, config));
        } else if (!present.get(id).equals(config)) {
          commands.add(new DataCommand.AlterPartition(topic.id(), partition, config));
        }
      }
    }
    // Drops come first, so that a topic that is created again finds its directory's name free.
    List<DataCommand> drops = new ArrayList<>();
    for (PartitionId id : present.keySet()) {
      if (!wanted.contains(id)) {
        drops.add(new DataCommand.DropPartition(id.topicId(), id.partition()));
      }
    }
    drops.addAll(commands);
    return drops;
  }

  @Override
  public void close() {
    synchronized (monitor) {
      closed = true;
      monitor.notifyAll();
    }
    nudge.signal();
  }
}
