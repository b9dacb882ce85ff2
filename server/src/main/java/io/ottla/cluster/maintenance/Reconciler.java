package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.LeaderQuery;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.platform.result.ServiceException;
import io.ottla.platform.result.ServiceResult;
import io.ottla.platform.time.ClockReading;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataCommand.OfPartition;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.datagroup.SplitCheckpoints;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.metadata.ClusterIdentity;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.MetadataCommand;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.queue.QueueTable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the limits, partitions and queues of each data group with the metadata. It compares
 * the local leader's state with the view and submits idempotent create, alter and drop commands
 * until they match. One thread per cluster runs a pass after each change, and once per second while
 * the cluster is active or differs from its metadata. {@link PendingTopics} selects the topics that
 * a pass compares.
 *
 * <p>Invariant: a partition is dropped only if its topic can never become visible again. A topic,
 * even one being restored, is added to the metadata before its partitions are created, and topic
 * ids are never reused. It is therefore sufficient that the topic is absent from a view that a read
 * barrier has confirmed to be newer than the partition.
 *
 * <p>A restore that is not running on the controller was orphaned by a crash or a controller
 * change, and is abandoned. If its request is still running on another node, that request fails.
 */
public final class Reconciler implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);
  private static final Duration PASS_INTERVAL = Duration.ofSeconds(1);
  private static final Duration SUBMIT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration REMOTE_POLL_INTERVAL = Duration.ofMillis(20);
  private static final int COMMANDS_PER_ENTRY = 500;

  /** How long a pass waits for one group's commands. The group may have just lost its majority. */
  private static final long MAX_COMMIT_WAIT_MS = 250;

  private final ServingCluster cluster;
  private final Runnable updateMetadata;
  private final Loop loop;
  private final WakeupSignal wakeupSignal;
  private final IdleTracker idleTracker;
  private final QueueLossLog queueLosses;
  private final QueueReconciler queues;
  private final Map<Integer, PendingTopics> pendingByGroup =
      new HashMap<>(); // reconciler thread only
  private final Object monitor = new Object();
  private boolean closed; // guarded by monitor
  private long completedPasses; // guarded by monitor

  /**
   * The inputs with which each group last matched the metadata entirely. Reconciler thread only.
   */
  private final Map<Integer, Inputs> convergedInputs = new HashMap<>();

  /**
   * The latest submission to each group, which passes skip until it ends. Reconciler thread only.
   */
  private final Map<Integer, CompletableFuture<?>> submissions = new HashMap<>();

  private Duration timeUntilDue = PASS_INTERVAL; // reconciler thread only

  /** Identifies everything that the comparison of a group's partitions and queues depends on. */
  private record Inputs(long viewIndex, long term, long definitionChanges, int featureLevel) {}

  Reconciler(ServingCluster cluster, Runnable updateMetadata, IdleTracker idleTracker) {
    this.wakeupSignal = new WakeupSignal(idleTracker);
    this.idleTracker = idleTracker;
    this.cluster = cluster;
    this.queueLosses = new QueueLossLog(cluster.clock().millis());
    this.queues =
        new QueueReconciler(cluster::view, cluster::awaitCurrentView, cluster.clock()::millis);
    this.updateMetadata = updateMetadata;
    this.loop = Loop.create(Thread.ofVirtual(), "reconciler-" + cluster.name(), this::runOnce);
  }

  void start() {
    loop.start();
  }

  /** Requests another pass as soon as possible. Never blocks. */
  public void wakeUp() {
    wakeupSignal.signal();
  }

  /** Returns the number of completed passes. */
  public long completedPasses() {
    synchronized (monitor) {
      return completedPasses;
    }
  }

  /**
   * Blocks until more than {@code passCount} passes have completed, the deadline passes or the
   * reconciler is closed. In a multi-node cluster, remote passes cannot be observed, so this only
   * sleeps briefly and the caller must poll.
   *
   * @param deadlineNanos the deadline on the {@link System#nanoTime} scale
   */
  public void awaitPassAfter(long passCount, long deadlineNanos) throws InterruptedException {
    if (cluster.isMultiNode()) {
      Thread.sleep(REMOTE_POLL_INTERVAL);
      return;
    }
    idleTracker.markActive();
    synchronized (monitor) {
      long remainingNanos = deadlineNanos - System.nanoTime();
      while (completedPasses <= passCount && !closed && remainingNanos > 0) {
        TimeUnit.NANOSECONDS.timedWait(monitor, remainingNanos);
        remainingNanos = deadlineNanos - System.nanoTime();
      }
    }
  }

  /** Returns whether each partition of the topic exists on the leader of its group. */
  public boolean isServed(Topic topic) {
    return configsMatch(
        topic, actual -> IntStream.range(0, topic.partitions()).allMatch(actual::containsKey));
  }

  /** Like {@link #isServed}, but also requires each partition to have the topic's configuration. */
  public boolean isConfigured(Topic topic) {
    PartitionConfig desired = ServingCluster.partitionConfig(topic, cluster.featureLevel());
    return configsMatch(
        topic,
        actual ->
            IntStream.range(0, topic.partitions()).mapToObj(actual::get).allMatch(desired::equals));
  }

  /**
   * Returns whether the leaders of all the topic's data groups report that its partitions are
   * dropped.
   */
  public boolean isDropped(Topic topic) {
    return configsMatch(topic, Map::isEmpty);
  }

  /** Returns false if a leader is unavailable. */
  private boolean configsMatch(Topic topic, Predicate<Map<Integer, PartitionConfig>> condition) {
    try {
      return condition.test(fetchConfigs(topic));
    } catch (ServiceException e) {
      return false;
    }
  }

  /** Returns why the leaders do not reflect a change of the topic yet. Blocks to query them. */
  public String describeDelay(Topic topic) {
    try {
      fetchConfigs(topic);
      return "a leader has not applied the change in time";
    } catch (ServiceException e) {
      return e.error().detail();
    }
  }

  /** Fetches the topic's partition configurations from the leaders. Fails if any is unavailable. */
  private Map<Integer, PartitionConfig> fetchConfigs(Topic topic) {
    Map<Integer, PartitionConfig> actual = new HashMap<>();
    for (int number :
        new HashSet<>(cluster.view().topic(topic.id()).orElse(topic).groupOfPartition())) {
      actual.putAll(
          cluster.dataGroup(number).queryLeader(new LeaderQuery.TopicConfigs(topic.id())));
    }
    return actual;
  }

  private boolean runOnce() throws InterruptedException {
    wakeupSignal.await(PASS_INTERVAL, timeUntilDue);
    timeUntilDue = IdleTracker.MAX_SLEEP;
    try {
      reconcileAll();
    } catch (RuntimeException | Error e) {
      schedulePass(PASS_INTERVAL);
      throw e;
    }
    return !isClosed();
  }

  /** Ensures another pass within the given time, even if the cluster is idle. */
  private void schedulePass(Duration delay) {
    if (delay.compareTo(timeUntilDue) < 0) {
      timeUntilDue = delay;
    }
  }

  private boolean isClosed() {
    synchronized (monitor) {
      return closed;
    }
  }

  private void reconcileAll() throws InterruptedException {
    updateMetadata.run();
    if (cluster.isViewCurrent()) {
      abandonOrphanedRestore();
      for (DataGroup group : cluster.dataGroups()) {
        tryReconcile(group);
      }
    } else {
      schedulePass(PASS_INTERVAL);
    }
    synchronized (monitor) {
      completedPasses++;
      monitor.notifyAll();
    }
  }

  private void abandonOrphanedRestore() {
    // Read the view first: a restore is registered locally before it appears in the view.
    Optional<Topic> restoring = cluster.view().restoringTopics().stream().findAny();
    if (restoring.isPresent() && cluster.isController() && !cluster.hasLocalRestore()) {
      var command = new MetadataCommand.AbandonRestore(restoring.get().id());
      var result = ServiceResult.of(() -> cluster.submit(command, SUBMIT_TIMEOUT));
      LOG.info("restore abandoned: cluster={} outcome={}", cluster.name(), result);
      schedulePass(PASS_INTERVAL);
    }
  }

  /** Appends an empty entry if the group's queues have work that only waits for a newer time. */
  private void advanceQueueClock(DataGroup group, QueueTable table) {
    ClockReading now = cluster.clock().now();
    if (table.hasClockStepped(now) || table.schedules().hasElapsedDelays(now.wallMs())) {
      group.accumulator().submitAndAwait(List.of());
    }
    table
        .schedules()
        .nextFreeableMs(now.wallMs())
        .ifPresent(dueMs ->
            schedulePass(
                Duration.ofMillis(Math.max(dueMs - now.wallMs(), 0))
                    .plus(IdleTracker.IDLE_POLL_INTERVAL)));
  }

  /**
   * Reconciles one group. Failures are logged so that other groups proceed, and the next pass
   * retries.
   */
  private void tryReconcile(DataGroup group) throws InterruptedException {
    try {
      reconcile(group);
    } catch (RuntimeException | Error e) {
      logFailure(group, e);
      schedulePass(PASS_INTERVAL);
    }
  }

  private void reconcile(DataGroup group) throws InterruptedException {
    CompletableFuture<?> submission = submissions.get(group.number());
    if (submission != null && !submission.isDone()) {
      return;
    }
    // Bind the commands to the current term, because a later leader may have a newer view.
    Optional<Leadership> leadership = group.replication().leadership();
    ClockReading now = cluster.clock().now();
    Optional<LeaderReplica> leader = group.localLeader();
    if (leader.isEmpty()) {
      queueLosses.onNotLeader(group.number(), now.guardedMs());
    }
    if (leader.isEmpty() || leadership.isEmpty() || !cluster.isViewCurrent()) {
      return;
    }
    queueLosses.logChanges(
        cluster.name(), cluster.view(), group.number(), leader.get().queues(), now);
    Optional<List<DataCommand>> differences = diff(group, leader.get(), leadership.get().term());
    if (differences.isEmpty()) {
      return;
    }
    List<DataCommand> commands = new ArrayList<>(differences.get());
    StateLimits limits = cluster.view().limits().inScope(StateKind.Scope.DATA_GROUP);
    if (!limits.equals(leader.get().limits())) {
      commands.addFirst(new DataCommand.SetLimits(limits));
    }
    // A split command is computed last and submitted by itself. Commands based on older views thus
    // always precede the split, and those based on newer views follow it.
    commands =
        nextSplitCommand(group.number(), leader.get().splitCheckpoints())
            .map(List::of)
            .orElse(commands);
    advanceQueueClock(group, leader.get().queues());
    if (!commands.isEmpty()) {
      schedulePass(PASS_INTERVAL);
      submit(group, leadership.get().term(), commands);
    }
  }

  /** Waits briefly for the outcome. One that comes later causes another pass. */
  private void submit(DataGroup group, long term, List<DataCommand> commands) {
    CompletableFuture<Boolean> submission =
        CompletableFuture.runAsync(
                () -> submitInEntries(group, term, commands), Thread::startVirtualThread)
            .handle((_, failure) -> {
              if (failure != null) {
                logFailure(group, failure);
              }
              return true;
            });
    submissions.put(group.number(), submission);
    if (!submission
        .copy()
        .completeOnTimeout(false, MAX_COMMIT_WAIT_MS, TimeUnit.MILLISECONDS)
        .join()) {
      var _ = submission.thenRun(this::wakeUp);
    }
  }

  private void logFailure(DataGroup group, Throwable failure) {
    LOG.error(
        "reconciliation failed: cluster={} group={}", cluster.name(), group.number(), failure);
  }

  private void submitInEntries(DataGroup group, long term, List<DataCommand> commands) {
    int from = 0;
    while (from < commands.size()) {
      List<DataCommand> chunk = commands.subList(from, endOfEntry(commands, from));
      from += chunk.size();
      var outcome = group.accumulator().submitInTerm(term, chunk);
      LOG.debug(
          "reconciled: cluster={} group={} commands={} outcome={}",
          cluster.name(),
          group.number(),
          chunk.size(),
          outcome);
    }
  }

  /** Keeps the commands for one queue state together, so that it never lacks its limits. */
  private static int endOfEntry(List<DataCommand> commands, int from) {
    int end = Math.min(from + COMMANDS_PER_ENTRY, commands.size());
    while (end < commands.size()
        && commands.get(end - 1) instanceof DataCommand.OfQueue last
        && commands.get(end) instanceof DataCommand.OfQueue next
        && last.sourceId() == next.sourceId()
        && last.partition() == next.partition()) {
      end++;
    }
    return end;
  }

  /**
   * Returns the commands that make a group's partitions and queues match the metadata, or empty if
   * the view could not be confirmed.
   */
  private Optional<List<DataCommand>> diff(DataGroup group, LeaderReplica leader, long term)
      throws InterruptedException {
    var inputs =
        new Inputs(
            cluster.view().appliedIndex(),
            term,
            leader.changes().definitionChanges(),
            featureLevel(leader));
    if (inputs.equals(convergedInputs.get(group.number()))) {
      return Optional.of(List.of());
    }
    schedulePass(PASS_INTERVAL);
    PendingTopics pending =
        pendingByGroup.computeIfAbsent(group.number(), _ -> new PendingTopics(PASS_INTERVAL));
    Optional<Set<UUID>> topicIds =
        pending.beginPass(cluster.view(), term, inputs.featureLevel(), System.nanoTime());
    Map<PartitionId, PartitionConfig> actual = actualConfigs(leader, topicIds);
    var changes =
        diffPartitions(group.number(), inputs.featureLevel(), topicIds, actual, cluster.view());
    if (changes.stream().anyMatch(DataCommand.DropPartition.class::isInstance)) {
      if (!cluster.awaitCurrentView()) {
        return Optional.empty();
      }
      changes =
          diffPartitions(group.number(), inputs.featureLevel(), topicIds, actual, cluster.view());
    }
    pending.completePass(changes.stream().map(OfPartition::topicId).collect(Collectors.toSet()));
    List<DataCommand> commands = new ArrayList<>(changes);
    commands.addAll(queues.diff(group.number(), term, inputs.featureLevel(), leader.queues()));
    if (topicIds.isEmpty() && commands.isEmpty() && queues.isConverged(group.number())) {
      convergedInputs.put(group.number(), inputs);
    }
    return Optional.of(commands);
  }

  private static Map<PartitionId, PartitionConfig> actualConfigs(
      LeaderReplica leader, Optional<Set<UUID>> topicIds) {
    if (topicIds.isEmpty()) {
      return leader.configs();
    }
    Map<PartitionId, PartitionConfig> configs = new HashMap<>();
    topicIds.get().forEach(topicId -> configs.putAll(leader.configs(topicId)));
    return configs;
  }

  /**
   * Returns the command that transfers partitions to the group's children or, once the split is
   * complete, drops the split checkpoints. Returns empty if neither is due.
   */
  private Optional<DataCommand> nextSplitCommand(int group, SplitCheckpoints checkpoints) {
    ClusterView view = cluster.view();
    ClusterIdentity identity = view.identity().orElseThrow();
    int groupCount = identity.dataGroupCount();
    if (group > identity.parentCount() || checkpoints.groupCount() >= groupCount) {
      return checkpoints.isAvailableFor(groupCount) && cluster.hasFinishedSplit(groupCount)
          ? Optional.of(new DataCommand.DropSplitCheckpoints(groupCount))
          : Optional.empty();
    }
    SortedMap<Integer, List<PartitionId>> children = new TreeMap<>();
    for (int child = group + identity.parentCount();
        child <= groupCount;
        child += identity.parentCount()) {
      children.put(child, new ArrayList<>());
    }
    for (Topic topic : view.topics()) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        List<PartitionId> childPartitions = children.get(topic.groupOfPartition().get(partition));
        if (childPartitions != null) {
          childPartitions.add(new PartitionId(topic.id(), partition));
        }
      }
    }
    return Optional.of(new DataCommand.SplitGroup(groupCount, children));
  }

  /**
   * Returns the commands that make a group's partitions match the view, ignoring topics being
   * restored.
   *
   * @param topicIds the topics to compare, or empty for all
   * @param actual the group's partitions of those topics
   */
  private static List<OfPartition> diffPartitions(
      int group,
      int featureLevel,
      Optional<Set<UUID>> topicIds,
      Map<PartitionId, PartitionConfig> actual,
      ClusterView view) {
    Collection<Topic> topics =
        topicIds.isEmpty()
            ? view.topics()
            : topicIds.get().stream().flatMap(id -> view.topic(id).stream()).toList();
    List<OfPartition> commands = new ArrayList<>();
    Set<PartitionId> desired = new HashSet<>();
    for (Topic topic : view.restoringTopics()) {
      for (int partition = 0; partition < topic.partitions(); partition++) {
        desired.add(new PartitionId(topic.id(), partition));
      }
    }
    for (Topic topic : topics) {
      PartitionConfig config = ServingCluster.partitionConfig(topic, featureLevel);
      for (int partition = 0; partition < topic.partitions(); partition++) {
        PartitionId id = new PartitionId(topic.id(), partition);
        if (view.identity().orElseThrow().parentCount() > 0
            || topic.groupOfPartition().get(partition) == group) {
          // A child group's partition is transferred by the split, never dropped.
          desired.add(id);
        }
        if (topic.groupOfPartition().get(partition) != group) {
          continue;
        }
        if (!actual.containsKey(id)) {
          commands.add(
              new DataCommand.CreatePartition(topic.id(), topic.name(), partition, config));
        } else if (!actual.get(id).equals(config)) {
          commands.add(new DataCommand.AlterPartition(topic.id(), partition, config));
        }
      }
    }
    // Drop first, so that a recreated topic can reuse the directory name.
    List<OfPartition> drops = new ArrayList<>();
    for (PartitionId id : actual.keySet()) {
      if (!desired.contains(id)) {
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
    wakeupSignal.signal();
  }

  /** This node may have missed an upgrade, and must not return to the short window of ids. */
  private int featureLevel(LeaderReplica leader) {
    return leader.eventIds().logs().isEmpty()
        ? cluster.featureLevel()
        : Math.max(cluster.featureLevel(), FeatureLevel.V2_0);
  }
}
