package io.ottla.replication;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.IoScheduler;
import io.ottla.replication.ReplicaValidator.Judgement;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.CheckpointStore;
import io.ottla.replication.api.FailureListener;
import io.ottla.replication.api.FileCheck;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.ReplicaFiles;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.AckWatermarks;
import io.ottla.replication.rebuild.ReplicaRebuild;
import io.ottla.replication.rebuild.ReplicaRebuilds;
import io.ottla.replication.rebuild.ReplicaRebuilds.Unhosted;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.BrokerLink;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.FastFailover;
import io.ottla.replication.transport.LeaderBalancer;
import io.ottla.replication.transport.LeadershipTransfer;
import io.ottla.replication.transport.RaftBrokerConfig;
import io.ottla.replication.transport.VoteGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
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
import java.util.function.Consumer;
import java.util.function.IntFunction;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One broker's replicas: one Ratis server with a division for each of its groups. Thread-safe.
 *
 * <h2>Threads</h2>
 *
 * {@link #start}, {@link #stop} and {@link #crash} may block for seconds. A thread for chores takes
 * checkpoints and balances leaders; each rebuild has a thread of its own.
 *
 * <h2>Failure</h2>
 *
 * The first error of a journal, a state or a checkpoint takes the broker off the network at once
 * and closes it. A call to {@link #close} waits until the broker is closed. Then a new one may be
 * started.
 */
public final class RaftBroker implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RaftBroker.class);
  private static final Duration CHORES_EVERY = Duration.ofMillis(100);

  private final RaftBrokerConfig config;
  private final IntFunction<ReplicatedState> stateOfGroup;
  private final FailureListener onFailed;
  private final IoScheduler chores;
  private final ReplicaRebuilds rebuilds;
  private final BrokerLink link;
  private final Map<Integer, HostedReplica> hosted = new ConcurrentHashMap<>();
  private final AckWatermarks notes;
  private final AckWatermarkWriter keeper;
  private final AtomicBoolean ended = new AtomicBoolean();
  private volatile boolean stopping;
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile @Nullable ReplicaServer server;
  private volatile @Nullable StallMonitor watch;

  private RaftBroker(
      RaftBrokerConfig config,
      AckWatermarks notes,
      IntFunction<ReplicatedState> stateOfGroup,
      FailureListener onFailed) {
    this.config = config;
    this.notes = notes;
    this.keeper = new AckWatermarkWriter(config, notes, hosted.values());
    this.stateOfGroup = stateOfGroup;
    this.onFailed = onFailed;
    this.chores = new IoScheduler("ottla-chores-" + config.brokerId());
    this.rebuilds = new ReplicaRebuilds(config, new OwnerOfRebuilds());
    this.link = new LocalLink(this, config, hosted, rebuilds, keeper);
  }

  /**
   * Starts the broker's replicas. A replica whose files have lost something is rebuilt from another
   * member in the background, and takes part after that.
   *
   * @param stateOfGroup makes the state of a group's replica; called again, for a new instance,
   *     when a replica is rebuilt
   * @param onFailed called if this broker must not go on
   * @throws IOException if the broker cannot start; it is then closed
   */
  public static RaftBroker start(
      RaftBrokerConfig config, IntFunction<ReplicatedState> stateOfGroup, FailureListener onFailed)
      throws IOException {
    try {
      config.disk().createDirectories(config.directory());
      AckWatermarks notes =
          AckWatermarks.open(config.disk(), config.directory(), config.brokerId());
      return start(new RaftBroker(config, notes, stateOfGroup, onFailed), config);
    } finally {
      config.network().startEnded(config.brokerId());
    }
  }

  private static RaftBroker start(RaftBroker broker, RaftBrokerConfig config) throws IOException {
    try {
      config.network().join(broker.link);
    } catch (IllegalStateException e) {
      broker.notes.close();
      throw e;
    }
    try {
      broker.keeper.publish();
      broker.server = ReplicaServer.start(config, broker::fail);
      ReplicaRebuild.finishAll(config, broker.notes);
      for (GroupSpec spec : config.network().groupsOf(config.brokerId())) {
        broker.open(spec);
      }
      broker.keeper.start(e -> broker.fail("noting what was acked failed", e));
      broker.startChores();
      return broker;
    } catch (Throwable e) {
      broker.crash();
      throw e;
    }
  }

  private ReplicaServer started() {
    return Objects.requireNonNull(server, "not started");
  }

  private void startChores() {
    LeadershipTransfer transfer = started().transfer();
    LeaderBalancer balancer = new LeaderBalancer(config.network(), transfer);
    watch = new StallMonitor(config, hosted.values(), chores, rebuilds, transfer, this::fail);
    watch.start();
    IdleTracker activity = config.network().activity();
    Consumer<Throwable> failed = e -> fail("checkpoint failed", e);
    chores.schedulePeriodic(
        CHORES_EVERY,
        activity,
        () -> {
          for (HostedReplica each : hosted.values()) {
            if (each.replica().isLost()) {
              rebuild(each.replica().spec().number());
            } else {
              each.checkpoints().takeIfDue();
            }
          }
        },
        failed);
    chores.schedulePeriodic(
        config.settings().balanceEvery(),
        activity,
        () -> hosted.values().forEach(each -> balancer.balance(each.replica())),
        failed);
  }

  /** Starts a replica, or starts its rebuild if its files have lost something. */
  private void open(GroupSpec spec) throws IOException {
    Judgement judged = new ReplicaValidator(config, notes).judge(spec);
    VoteGuard votes = config.network().votes();
    Optional<String> loss = judged.loss();
    if (loss.isEmpty()) {
      votes.judged(brokerId(), spec.number(), judged.end(), judged.unsure());
      loss = host(spec, judged.newest());
    }
    loss.ifPresent(
        reason -> {
          LOG.warn(
              "replica has lost something: broker={} group={} reason={}",
              brokerId(),
              spec.number(),
              reason);
          votes.lost(brokerId(), spec.number());
          rebuild(spec.number());
        });
  }

  /** Adds a replica to the server. Returns what its state has lost, if it reports a loss. */
  private Optional<String> host(GroupSpec spec, Optional<Checkpoint> newest) throws IOException {
    GroupReplica replica =
        new GroupReplica(
            brokerId(),
            spec,
            config.disk(),
            stateOfGroup.apply(spec.number()),
            config.network().ledGroup(spec.number()),
            config.clock(),
            (id, reason, cause) -> fail(reason, cause));
    boolean isRestored = false;
    try {
      replica.restore(newest);
      isRestored = true;
    } catch (LostReplicaException e) {
      return Optional.of(e.getMessage());
    } finally {
      if (!isRestored) {
        replica.expectClose();
        replica.close(); // its state may hold memory that all brokers share
      }
    }
    started().add(replica);
    ReplicaFiles files = files(spec);
    hosted.put(
        spec.number(),
        new HostedReplica(
            replica, new ReplicaCheckpoints(replica, store(files), config, files.journal())));
    config.network().votes().hosted(brokerId(), spec.number());
    return Optional.empty();
  }

  ReplicaFiles files(GroupSpec spec) {
    return new ReplicaFiles(config.directory(), spec);
  }

  private CheckpointStore store(ReplicaFiles files) {
    return new CheckpointStore(config.disk(), files.checkpoints(), files.spec().id());
  }

  public int brokerId() {
    return config.brokerId();
  }

  /** Returns whether the broker is about to end in good order. */
  boolean isStopping() {
    return stopping;
  }

  boolean hasEnded() {
    return ended.get();
  }

  /** The current status of a group's replica. */
  public ReplicaStatus status(int group) {
    HostedReplica found = hosted.get(group);
    return found == null || ended.get() ? ReplicaStatus.ABSENT : found.replica().status();
  }

  /**
   * Returns the age of the newest checkpoint of a group's replica. It is zero while nothing was
   * applied since, or while the replica is not here.
   */
  public Duration checkpointAge(int group) {
    HostedReplica found = hosted.get(group);
    return found == null ? Duration.ZERO : found.checkpoints().age();
  }

  /** Returns why a group's replica is not in step with a leader, for people; empty if it is. */
  public Optional<String> whyBehind(int group) {
    HostedReplica found = hosted.get(group);
    if (found == null) {
      return Optional.of("it is rebuilt from another broker");
    }
    FollowerProgress now = FollowerProgress.of(found.replica(), config.network());
    return now.isInStep() ? Optional.empty() : Optional.of(now.reason());
  }

  /** Returns the number of rebuilds of replicas that have begun since the broker's start. */
  public long rebuildsBegun() {
    return rebuilds.begun();
  }

  /** Returns the number of replicas that are being rebuilt now. */
  public int rebuildsUnderWay() {
    return rebuilds.underWay();
  }

  /** Takes a checkpoint of a group's replica now; it is durable when this returns. */
  public void checkpoint(int group) throws IOException {
    HostedReplica found = hosted.get(group);
    if (found != null) {
      changeCheckpoints(found.checkpoints()::take);
    }
  }

  /**
   * Makes sure that no start of a group's replica applies this entry or an earlier one again. The
   * entry must be applied.
   */
  public void neverReplay(int group, long index) throws IOException {
    HostedReplica found = hosted.get(group);
    if (found == null) {
      throw new IOException("group " + group + " is being rebuilt");
    }
    changeCheckpoints(() -> found.checkpoints().takeBoth(index));
  }

  void changeCheckpoints(IoScheduler.IoTask change) throws IOException {
    checkpointing(
        () -> {
          change.run();
          return null;
        });
  }

  /**
   * Runs the work on the chores thread. An {@code IOException} other than a lost replica fails the
   * broker, since data must never be forced again after a failure.
   */
  <T> T checkpointing(Callable<T> work) throws IOException {
    try {
      return chores.call(work);
    } catch (LostReplicaException e) {
      throw e;
    } catch (IOException e) {
      if (!ended.get()) {
        fail("checkpoint failed", e);
      }
      throw e;
    }
  }

  /**
   * Takes a replica out and rebuilds it from another member, in the background. Does nothing if the
   * group is being rebuilt already.
   */
  void rebuild(int group) {
    config.network().activity().markActive();
    rebuilds.start(group);
  }

  /** The functions of this broker that a rebuild needs. */
  private final class OwnerOfRebuilds implements ReplicaRebuilds.ReplicaOwner {
    @Override
    public Unhosted unhost(GroupSpec spec) throws IOException {
      VoteGuard votes = config.network().votes();
      votes.lost(brokerId(), spec.number());
      TermIndex acked = votes.mayHaveAcked(spec.number(), brokerId());
      HostedReplica found = hosted.remove(spec.number());
      List<Path> owned = chores.call(() -> state(found, spec).ownedDirectories());
      if (found == null) {
        return new Unhosted(owned, acked, true);
      }
      found.replica().abandon();
      found.replica().expectClose();
      return new Unhosted(
          owned, AckWatermark.later(started().remove(found.replica()), acked), false);
    }

    @Override
    public Optional<String> hostAgain(GroupSpec spec) throws IOException {
      Optional<Checkpoint> newest = store(files(spec)).newest();
      TermIndex end = newest.map(Checkpoint::place).orElse(TermIndex.INITIAL_VALUE);
      new ReplicaValidator(config, notes).mendVote(spec, end);
      Optional<String> loss = host(spec, newest);
      if (loss.isEmpty()) {
        config.network().votes().judged(brokerId(), spec.number(), end, false);
        config.network().votes().hosted(brokerId(), spec.number());
      }
      return loss;
    }

    @Override
    public AckWatermarks notes() {
      return notes;
    }

    @Override
    public FileCheck fileCheck(GroupSpec spec, byte[] checkpoint) throws IOException {
      return state(hosted.get(spec.number()), spec).fileCheck(checkpoint);
    }

    private ReplicatedState state(@Nullable HostedReplica found, GroupSpec spec) {
      return found == null ? stateOfGroup.apply(spec.number()) : found.replica().state();
    }

    @Override
    public ReplicaStatus status(int group) {
      return RaftBroker.this.status(group);
    }

    @Override
    public TermIndex journalEnd(int group) {
      HostedReplica found = hosted.get(group);
      return found == null ? TermIndex.INITIAL_VALUE : found.replica().journalEnd();
    }

    @Override
    public boolean hasEnded() {
      return ended.get();
    }

    @Override
    public void fail(String reason, Throwable cause) {
      RaftBroker.this.fail(reason, cause);
    }
  }

  /** Ends the broker cleanly: hands leadership over, takes the last checkpoints and closes. */
  public void stop() {
    handOver();
    close();
  }

  /** Hands the leadership of a group to another broker. Does nothing if it is not led here. */
  public void handTo(int group, int broker) {
    HostedReplica found = hosted.get(group);
    if (found != null) {
      started().transfer().handTo(found.replica(), broker);
    }
  }

  /** Hands all leaderships to other brokers, which do not hand them back. */
  public void handOver() {
    stopping = true;
    if (!ended.get()) {
      try (ExecutorService each = Executors.newVirtualThreadPerTaskExecutor()) {
        hosted
            .values()
            .forEach(found -> each.execute(() -> started().transfer().handOver(found.replica())));
      }
    }
  }

  /**
   * Ends the broker as if its machine were lost: leaves the network first and hands nothing over.
   */
  public void crash() {
    if (ended.compareAndSet(false, true)) {
      leave();
      closeAll();
    } else {
      awaitClosed();
    }
  }

  void fail(String reason, @Nullable Throwable cause) {
    if (ended.compareAndSet(false, true)) {
      LOG.error("broker failed: broker={} reason={}", brokerId(), reason, cause);
      try {
        leave();
        onFailed.failed(brokerId(), reason, cause);
      } catch (RuntimeException | Error e) {
        // Not thrown to the caller: Ratis closes a replica whose apply throws, and we close it,
        // too.
        LOG.error("failure was not told: broker={}", brokerId(), e);
      } finally {
        Thread.ofPlatform().name("ottla-closing-" + brokerId()).start(this::closeAll);
      }
    }
  }

  private void leave() {
    List<GroupSpec> led =
        hosted.values().stream()
            .map(HostedReplica::replica)
            .filter(GroupReplica::isLeading)
            .map(GroupReplica::spec)
            .toList();
    if (server != null) {
      server.leaveNetwork();
    }
    hosted.values().forEach(each -> each.replica().abandon());
    ClusterNetwork network = config.network();
    network.leave(link);
    for (GroupSpec spec : led) {
      Thread.startVirtualThread(
          () -> FastFailover.begin(network, spec, network.peerId(brokerId())));
    }
  }

  private void closeAll() {
    try {
      hosted.values().forEach(each -> each.replica().expectClose());
      if (watch != null) {
        watch.close();
      }
      chores.close();
      rebuilds.join();
      hosted.values().forEach(each -> each.replica().expectClose());
      if (server != null) {
        server.close();
      }
    } finally {
      closeNotes();
      closed.countDown();
    }
  }

  private void closeNotes() {
    try {
      notes.close();
    } catch (IOException e) {
      LOG.warn("notes did not close cleanly: broker={}", brokerId(), e);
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
   * Takes the last checkpoints and closes the broker without handing leadership over. Used at the
   * end of a whole cluster. If the broker has failed, waits until it is closed.
   */
  @Override
  public void close() {
    stopping = true;
    if (!ended.get()) {
      for (int group : hosted.keySet()) {
        try {
          checkpoint(group);
        } catch (IOException | RuntimeException e) { // the other groups still get theirs
          LOG.warn("last checkpoint failed: broker={} group={}", brokerId(), group, e);
        }
      }
      try {
        keeper.now();
      } catch (IOException | RuntimeException e) {
        LOG.warn("last notes failed: broker={}", brokerId(), e);
      }
    }
    crash();
  }
}
