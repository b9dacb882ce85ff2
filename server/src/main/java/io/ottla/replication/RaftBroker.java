package io.ottla.replication;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.IoScheduler;
import io.ottla.platform.disk.ResourceExhaustion;
import io.ottla.replication.api.FailureListener;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.JournalEnd;
import io.ottla.replication.api.LeaderJournal;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.journal.JournalScan;
import io.ottla.replication.rebuild.ReplicaRebuild;
import io.ottla.replication.rebuild.ReplicaRebuilds;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.FastFailover;
import io.ottla.replication.transport.LeaderBalancer;
import io.ottla.replication.transport.LeadershipTransfer;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Hosts a broker's replicas in one Ratis server, with one Ratis division per group. {@link
 * ReplicaLoader} starts the individual replicas. Thread-safe.
 *
 * <h2>Threads</h2>
 *
 * {@link #start}, {@link #stop} and {@link #crash} may block for seconds. A maintenance thread
 * takes checkpoints and balances leaders. Each rebuild runs on a dedicated thread.
 *
 * <h2>Failure</h2>
 *
 * The broker is fail-stop: the first error in a journal, state machine or checkpoint immediately
 * disconnects it from the network and closes it. {@link #close} waits for that to finish, after
 * which a new instance may be started.
 */
public final class RaftBroker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftBroker.class);
  private static final Duration MAINTENANCE_INTERVAL = Duration.ofMillis(100);
  private static final Duration IDLE_BALANCE_INTERVAL = Duration.ofSeconds(1);

  private final RaftBrokerConfig config;
  private final FailureListener failureListener;
  private final IoScheduler maintenanceScheduler;
  private final ReplicaLoader loader;
  private final ReplicaRebuilds rebuilds;
  private final BrokerLink link;
  private final Map<Integer, HostedReplica> replicas = new ConcurrentHashMap<>();
  private final AckWatermarks watermarks;
  private final AckWatermarkWriter watermarkWriter;
  private final AtomicBoolean terminated = new AtomicBoolean();
  private volatile @Nullable Throwable failureCause;
  private volatile boolean stopping;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile @Nullable ReplicaServer server;
  private volatile @Nullable StallMonitor stallMonitor;
  private long lastBalanceNanos = System.nanoTime(); // maintenance thread only

  private RaftBroker(
      RaftBrokerConfig config,
      AckWatermarks watermarks,
      IntFunction<ReplicatedState> stateFactory,
      FailureListener failureListener) {
    this.config = config;
    this.watermarks = watermarks;
    this.watermarkWriter = new AckWatermarkWriter(config, watermarks, replicas.values());
    this.failureListener = failureListener;
    this.maintenanceScheduler = new IoScheduler("ottla-maintenance-" + config.brokerId());
    this.loader =
        new ReplicaLoader(this, config, replicas, watermarks, stateFactory, maintenanceScheduler);
    this.rebuilds = loader.rebuilds();
    this.link = new LocalLink(this, config, replicas, rebuilds, watermarkWriter);
  }

  /**
   * Starts a broker and its replicas. A replica that has lost data is rebuilt from another member
   * in the background and joins its group afterwards.
   *
   * @param stateFactory creates the state machine for a group number; called again for a new
   *     instance when a replica is rebuilt
   * @param failureListener notified of a fatal broker failure
   * @throws IOException if startup fails, in which case the broker is closed
   */
  public static RaftBroker start(
      RaftBrokerConfig config,
      IntFunction<ReplicatedState> stateFactory,
      FailureListener failureListener)
      throws IOException {
    try {
      config.disk().createDirectories(config.directory());
      AckWatermarks watermarks =
          AckWatermarks.open(config.disk(), config.directory(), config.brokerId());
      return start(new RaftBroker(config, watermarks, stateFactory, failureListener), config);
    } finally {
      config.network().onStartupFinished(config.brokerId());
    }
  }

  private static RaftBroker start(RaftBroker broker, RaftBrokerConfig config) throws IOException {
    try {
      config.network().join(broker.link);
    } catch (IllegalStateException e) {
      broker.watermarks.close();
      throw e;
    }
    try {
      broker.watermarkWriter.publish();
      broker.server = ReplicaServer.start(config, broker::fail);
      ReplicaRebuild.finishAll(config, broker.watermarks);
      for (GroupSpec spec : config.network().groupsOf(config.brokerId())) {
        broker.loader.open(spec);
      }
      broker.watermarkWriter.start(e -> broker.fail("failed to persist ack watermarks", e));
      broker.startMaintenance();
      if (broker.failureCause != null) {
        throw new IOException("the broker has been closed");
      }
      return broker;
    } catch (Throwable e) {
      broker.crash();
      Throwable earlier = broker.failureCause;
      if (earlier != null && !ResourceExhaustion.isFsyncFailure(e)) {
        // That failure closed the broker. Its cause decides whether a restart is safe.
        var failure = new IOException("a replica failed while the broker was starting", earlier);
        failure.addSuppressed(e);
        throw failure;
      }
      throw e;
    }
  }

  ReplicaServer requireServer() {
    return Objects.requireNonNull(server, "not started");
  }

  private void startMaintenance() {
    LeadershipTransfer transfer = requireServer().transfer();
    LeaderBalancer balancer = new LeaderBalancer(config.network(), transfer);
    stallMonitor =
        new StallMonitor(
            config, replicas.values(), maintenanceScheduler, rebuilds, transfer, this::fail);
    stallMonitor.start();
    maintenanceScheduler.schedulePeriodic(
        MAINTENANCE_INTERVAL,
        config.network().idleTracker(),
        () -> maintain(balancer),
        e -> fail("checkpoint failed", e));
  }

  /** Takes checkpoints and balances leaders. Returns the time until that is due again if idle. */
  private Duration maintain(LeaderBalancer balancer) throws IOException {
    List<Duration> delays = new ArrayList<>(List.of(IdleTracker.MAX_SLEEP));
    for (HostedReplica hosted : replicas.values()) {
      if (hosted.replica().hasLostData()) {
        rebuild(hosted.replica().spec().number());
      } else {
        hosted.checkpoints().takeIfDue();
        rebuilds.checkCatchUp(hosted.replica().spec(), hosted.replica().isCaughtUp());
        delays.add(hosted.checkpoints().timeUntilDue());
      }
      if (balancer.shouldYield(hosted.replica())) {
        delays.add(IDLE_BALANCE_INTERVAL);
      }
    }
    if (System.nanoTime() - lastBalanceNanos
        >= config.settings().leaderBalanceInterval().toNanos()) {
      lastBalanceNanos = System.nanoTime();
      replicas.values().forEach(hosted -> balancer.balance(hosted.replica()));
    }
    return Collections.min(delays);
  }

  ReplicaFiles files(GroupSpec spec) {
    return new ReplicaFiles(config.directory(), spec);
  }

  public int brokerId() {
    return config.brokerId();
  }

  /** Returns whether a graceful shutdown has started. */
  boolean isStopping() {
    return stopping;
  }

  boolean isTerminated() {
    return terminated.get();
  }

  /** Returns whether the broker has stopped or failed, and has released its files. Never blocks. */
  public boolean isClosed() {
    return closed.getCount() == 0;
  }

  /**
   * Returns the status of a group's replica, or {@link ReplicaStatus#ABSENT} if it is not running.
   */
  public ReplicaStatus status(int group) {
    HostedReplica hosted = replicas.get(group);
    return hosted == null || terminated.get() ? ReplicaStatus.ABSENT : hosted.replica().status();
  }

  /** Returns how many committed entries a group's replica has yet to apply, or 0 without one. */
  public long lag(int group) {
    HostedReplica hosted = replicas.get(group);
    return hosted == null || terminated.get()
        ? 0
        : FollowerProgress.of(hosted.replica(), config.network()).lag();
  }

  /** Reads the end of a group's journal. Returns empty if the replica is not running. */
  public Optional<JournalEnd> readJournalEnd(int group) throws IOException {
    HostedReplica hosted = replicas.get(group);
    ReplicaStatus status = status(group);
    if (hosted == null || !status.running()) {
      return Optional.empty();
    }
    long index = hosted.replica().journalEnd().getIndex();
    Path journal = files(hosted.replica().spec()).journal();
    return Optional.of(
        new JournalEnd(
            status.term(),
            index,
            JournalScan.lastProposalTime(config.disk(), journal, index),
            hosted.replica().sinceLeaderContact().map(Duration::toMillis)));
  }

  /**
   * Returns whether a group's replica is the leader, or has been level with one in the last ten
   * seconds. Requires regular heartbeats, so it applies only to groups that span nodes.
   */
  public boolean isCaughtUp(int group) {
    HostedReplica hosted = replicas.get(group);
    return hosted != null && !terminated.get() && hosted.replica().isCaughtUp();
  }

  /**
   * Returns by how much a replica's next checkpoint is late, or zero if it is not or the replica is
   * not running on this broker.
   */
  public Duration checkpointOverdue(int group) {
    HostedReplica hosted = replicas.get(group);
    return hosted == null ? Duration.ZERO : hosted.checkpoints().overdue();
  }

  /**
   * Returns a human-readable reason why a replica is not in sync with a leader, or empty if it is
   * in sync.
   */
  public Optional<String> outOfSyncReason(int group) {
    Optional<String> spaceError = rebuilds.spaceError(group);
    if (spaceError.isPresent()) {
      return spaceError;
    }
    HostedReplica hosted = replicas.get(group);
    if (hosted == null) {
      return Optional.of("it is being rebuilt from another broker");
    }
    FollowerProgress progress = FollowerProgress.of(hosted.replica(), config.network());
    return progress.isInSync() ? Optional.empty() : Optional.of(progress.outOfSyncReason());
  }

  /**
   * Returns by how much the oldest entry of a running replica has exceeded the erasure deadline, or
   * zero. Never blocks.
   */
  public Duration erasureOverdue() {
    return replicas.values().stream()
        .map(hosted -> hosted.checkpoints().erasureOverdue())
        .max(Duration::compareTo)
        .orElse(Duration.ZERO);
  }

  /** Returns the number of replica rebuilds started since broker startup. */
  public long rebuildsStarted() {
    return rebuilds.startedCount();
  }

  /** Returns the number of rebuilds that are stopped at the disk reserve. */
  public int rebuildsWaitingForSpace() {
    return rebuilds.waitingForSpaceCount();
  }

  /** Returns the approximate total size of the running replicas' journals. Never blocks. */
  public long journalBytes() {
    return replicas.values().stream()
        .mapToLong(hosted -> hosted.checkpoints().estimatedJournalBytes())
        .sum();
  }

  /** Returns the number of replicas currently being rebuilt. */
  public int rebuildsInProgress() {
    return rebuilds.inProgressCount();
  }

  /**
   * Checkpoints a group's replica and blocks until the checkpoint is durable. Does nothing if the
   * replica is not running.
   */
  public void checkpoint(int group) throws IOException {
    HostedReplica hosted = replicas.get(group);
    if (hosted != null) {
      runCheckpointTask(hosted.checkpoints()::take);
    }
  }

  /**
   * Takes checkpoints so that no restart of the replica replays entries up to and including {@code
   * index}. Blocks until they are durable.
   *
   * @param index the index of an entry that has already been applied
   * @throws IOException if the replica is being rebuilt, the entry has not been applied, or a
   *     checkpoint fails
   */
  public void preventReplayThrough(int group, long index) throws IOException {
    HostedReplica hosted = replicas.get(group);
    if (hosted == null) {
      throw new IOException("group " + group + " is being rebuilt");
    }
    runCheckpointTask(() -> hosted.checkpoints().takeUntilBothCover(index));
  }

  /** Returns the journal of a group's replica, if that is the leader in this term. Never blocks. */
  public Optional<LeaderJournal> leaderJournal(int group, long term) {
    HostedReplica hosted = replicas.get(group);
    ReplicaStatus status = status(group);
    return hosted != null && status.leaderReady() && status.term() == term
        ? Optional.of(new HostedLeaderJournal(this, config, hosted, term))
        : Optional.empty();
  }

  void runCheckpointTask(IoScheduler.IoTask task) throws IOException {
    callCheckpointTask(() -> {
      task.run();
      return null;
    });
  }

  /**
   * Runs a task on the maintenance thread and waits for its result. Any {@code IOException} other
   * than a {@link LostReplicaException} fails the broker, because a failed fsync must never be
   * retried.
   */
  <T> T callCheckpointTask(Callable<T> task) throws IOException {
    try {
      return maintenanceScheduler.call(task);
    } catch (LostReplicaException e) {
      throw e;
    } catch (IOException e) {
      if (!terminated.get()) {
        fail("checkpoint failed", e);
      }
      throw e;
    }
  }

  /**
   * Stops a replica and rebuilds it from another member in the background. Does nothing if a
   * rebuild of the group is already in progress.
   */
  void rebuild(int group) {
    config.network().idleTracker().markActive();
    rebuilds.start(group);
  }

  /** Shuts down gracefully: transfers leadership, takes final checkpoints and closes the broker. */
  public void stop() {
    transferAllLeaderships();
    close();
  }

  /**
   * Tries to transfer a group's leadership to the given broker and waits for the attempt to finish.
   * Does nothing if this broker is not the leader.
   */
  public void transferLeadership(int group, int targetBrokerId) {
    HostedReplica hosted = replicas.get(group);
    if (hosted != null) {
      requireServer().transfer().transferTo(hosted.replica(), targetBrokerId);
    }
  }

  /** Tries to make a group that this broker leads start a new term. Blocks for the attempt. */
  public void endTerm(int group) {
    HostedReplica hosted = replicas.get(group);
    if (hosted != null) {
      requireServer().transfer().endTerm(hosted.replica());
    }
  }

  /**
   * Tries to transfer the leadership of all groups to other brokers and waits for the attempts to
   * finish. Marks this broker as stopping, so that leadership is not transferred back.
   */
  public void transferAllLeaderships() {
    stopping = true;
    yieldLeaderships();
  }

  /** Like {@link #transferAllLeaderships}, but this broker may become a leader again. */
  public void yieldLeaderships() {
    if (!terminated.get()) {
      try (ExecutorService executor = Executors.newVirtualThreadPerTaskExecutor()) {
        replicas
            .values()
            .forEach(hosted ->
                executor.execute(() -> requireServer().transfer().transferToAny(hosted.replica())));
      }
    }
  }

  /**
   * Stops the broker as if its machine had failed: disconnects from the network first and does not
   * transfer leadership.
   */
  public void crash() {
    if (terminated.compareAndSet(false, true)) {
      leaveNetwork();
      closeAll();
    } else {
      awaitClosed();
    }
  }

  void fail(String reason, @Nullable Throwable cause) {
    if (terminated.compareAndSet(false, true)) {
      failureCause = cause;
      LOG.error("broker failed: {} reason={}", config.logField(), reason, cause);
      try {
        leaveNetwork();
        failureListener.onFailure(brokerId(), reason, cause);
      } catch (RuntimeException | Error e) {
        // Do not rethrow: Ratis closes a replica whose apply throws, which would race with
        // closeAll().
        LOG.error("failed to report broker failure: {}", config.logField(), e);
      } finally {
        Thread.ofPlatform().name("ottla-closing-" + brokerId()).start(this::closeAll);
      }
    }
  }

  private void leaveNetwork() {
    List<GroupSpec> leaderGroups =
        replicas.values().stream()
            .map(HostedReplica::replica)
            .filter(GroupReplica::isLeader)
            .map(GroupReplica::spec)
            .toList();
    if (server != null) {
      server.leaveNetwork();
    }
    replicas.values().forEach(hosted -> hosted.replica().abandon());
    ClusterNetwork network = config.network();
    network.leave(link);
    for (GroupSpec spec : leaderGroups) {
      Thread.startVirtualThread(
          () -> FastFailover.trigger(network, spec, network.peerId(brokerId())));
    }
  }

  private void closeAll() {
    try {
      replicas.values().forEach(hosted -> hosted.replica().expectClose());
      if (stallMonitor != null) {
        stallMonitor.close();
      }
      maintenanceScheduler.close();
      rebuilds.join();
      replicas.values().forEach(hosted -> hosted.replica().expectClose());
      if (server != null) {
        server.close();
      }
    } finally {
      closeWatermarks();
      closed.countDown();
    }
  }

  private void closeWatermarks() {
    try {
      watermarks.close();
    } catch (IOException e) {
      LOG.warn("failed to close ack watermarks: {}", config.logField(), e);
    }
  }

  private void awaitClosed() {
    try {
      closed.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Takes final checkpoints and closes the broker without transferring leadership. Used when the
   * entire cluster shuts down. If the broker has already failed, waits until it is closed.
   */
  @Override
  public void close() {
    stopping = true;
    if (!terminated.get()) {
      for (int group : replicas.keySet()) {
        try {
          checkpoint(group);
        } catch (IOException | RuntimeException e) { // Continue with the remaining groups.
          LOG.warn("final checkpoint failed: {} group={}", config.logField(), group, e);
        }
      }
      try {
        watermarkWriter.flush();
      } catch (IOException | RuntimeException e) {
        LOG.warn("failed to persist final ack watermarks: {}", config.logField(), e);
      }
    }
    crash();
  }
}
