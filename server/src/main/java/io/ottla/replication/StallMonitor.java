package io.ottla.replication;

import io.ottla.platform.concurrent.IoScheduler;
import io.ottla.replication.Watchdog.MonitoredTask;
import io.ottla.replication.api.StalledElectionException;
import io.ottla.replication.rebuild.ReplicaRebuilds;
import io.ottla.replication.replica.GroupReplica;
import io.ottla.replication.transport.ClusterNetwork;
import io.ottla.replication.transport.ElectionTimeouts;
import io.ottla.replication.transport.LeadershipTransfer;
import io.ottla.replication.transport.RaftBrokerConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects and handles stalls in a broker's replicas and maintenance tasks. Thread-safe.
 *
 * <p>If a replica's journal or state machine makes no progress for the stall timeout, the replica
 * is reported as stalled and its leadership is transferred. If it is still the leader after twice
 * the timeout, the broker fails and disconnects, so that the other members can elect a leader. A
 * stalled election also fails the broker. If a replica has no leader or is not catching up, the
 * reason is logged once.
 *
 * <p>It measures time by counting its own checks, so a pause of the entire process is not mistaken
 * for a stall. Ratis ends an election for good if the vote cannot be persisted, which shows as a
 * candidate that no longer requests votes. A follower with an fsync in progress counts as
 * responsive, so a slow one does not depose its leader.
 */
public final class StallMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StallMonitor.class);

  /** Minimum number of election timeouts without a vote request before an election is stalled. */
  private static final int ELECTION_STALL_TIMEOUTS = 3;

  /**
   * The operation reported as stalled when a replica applies no entries although its leader is
   * ahead.
   */
  static final String CATCH_UP = "catch-up";

  private final RaftBrokerConfig config;
  private final ClusterNetwork network;
  private final Collection<HostedReplica> replicas;
  private final IoScheduler maintenanceScheduler;
  private final ReplicaRebuilds rebuilds;
  private final LeadershipTransfer transfer;
  private final BiConsumer<String, @Nullable Throwable> failureHandler;
  private final ElectionTimeouts electionTimeouts;
  private final Watchdog watchdog;
  private final Set<Integer> transfersInProgress = ConcurrentHashMap.newKeySet();

  /** The groups whose replica was logged as not catching up. Confined to the watchdog thread. */
  private final Set<Integer> laggingGroups = new HashSet<>();

  /** Identifies a monitored task across checks. */
  private record TaskKey(GroupReplica replica, String operation) {}

  /**
   * Creates a monitor, which is inactive until {@link #start}.
   *
   * @param replicas a live view of the broker's running replicas
   * @param failureHandler fails the broker with a reason and an optional cause
   */
  StallMonitor(
      RaftBrokerConfig config,
      Collection<HostedReplica> replicas,
      IoScheduler maintenanceScheduler,
      ReplicaRebuilds rebuilds,
      LeadershipTransfer transfer,
      BiConsumer<String, @Nullable Throwable> failureHandler) {
    this.config = config;
    this.replicas = replicas;
    this.network = config.network();
    this.maintenanceScheduler = maintenanceScheduler;
    this.rebuilds = rebuilds;
    this.transfer = transfer;
    this.failureHandler = failureHandler;
    this.electionTimeouts = new ElectionTimeouts(config);
    this.watchdog =
        new Watchdog(
            config.brokerId(),
            config.logField(),
            config.settings().stallTimeout(),
            network.idleTracker(),
            this::monitoredTasks,
            this::probe);
  }

  private void probe() {
    electionTimeouts.adjust(replicas.stream().map(HostedReplica::replica).toList());
    replicas.forEach(hosted -> hosted.replica().progress().probeJournal());
  }

  void start() {
    watchdog.start();
  }

  private List<MonitoredTask> monitoredTasks() {
    List<MonitoredTask> tasks = new ArrayList<>();
    for (HostedReplica hosted : replicas) {
      GroupReplica replica = hosted.replica();
      tasks.add(replicaTask(replica, "apply", replica.progress()::applyProgress));
      tasks.add(replicaTask(replica, "journal", replica.progress()::journalProgress));
      tasks.add(
          replicaTask(
              replica,
              "journal lock",
              () -> replica.progress().probeProgress(watchdog.probeProgress())));
      tasks.add(electionTask(replica));
      tasks.add(catchUpTask(replica));
    }
    tasks.add(
        new MonitoredTask(
            maintenanceScheduler,
            "checkpoint or maintenance task",
            maintenanceScheduler::runningTaskNumber,
            Watchdog.CHECKS_PER_TIMEOUT,
            timeoutCount ->
                replicas.forEach(hosted ->
                    hosted
                        .replica()
                        .progress()
                        .setStalled("checkpoint or maintenance task", timeoutCount > 0))));
    return tasks;
  }

  private MonitoredTask replicaTask(
      GroupReplica replica, String operation, Supplier<OptionalLong> progress) {
    String name = operation + " of group " + replica.spec().logName();
    return new MonitoredTask(
        new TaskKey(replica, operation),
        name,
        progress,
        Watchdog.CHECKS_PER_TIMEOUT,
        timeoutCount -> onStalled(replica, operation, timeoutCount));
  }

  /**
   * Monitors a candidate's election. A healthy candidate requests votes after every election
   * timeout, even if it gets no responses.
   */
  private MonitoredTask electionTask(GroupReplica replica) {
    int group = replica.spec().number();
    return new MonitoredTask(
        new TaskKey(replica, "election"),
        "election of group " + replica.spec().logName(),
        replica.progress()::electionProgress,
        electionStallChecks() * electionTimeouts.peakScaleFactor(),
        timeoutCount -> {
          if (timeoutCount > 0) {
            failBroker(
                "election of group " + replica.spec().logName() + " has stalled",
                new StalledElectionException(group));
          }
        });
  }

  /**
   * Returns the number of watchdog checks after which an election is stalled: half the stall
   * timeout, unless a healthy candidate may wait almost as long for its votes.
   */
  private int electionStallChecks() {
    Duration checkInterval =
        config.settings().stallTimeout().dividedBy(Watchdog.CHECKS_PER_TIMEOUT);
    Duration minimum = config.settings().electionTimeoutMax().multipliedBy(ELECTION_STALL_TIMEOUTS);
    return (int) Math.max(Watchdog.CHECKS_PER_TIMEOUT / 2, minimum.dividedBy(checkInterval));
  }

  /**
   * Monitors the applied index of an out-of-sync replica. Skipped during a rebuild, which logs its
   * own problems.
   */
  private MonitoredTask catchUpTask(GroupReplica replica) {
    int group = replica.spec().number();
    FollowerProgress progress = FollowerProgress.of(replica, network);
    return new MonitoredTask(
        new TaskKey(replica, CATCH_UP),
        CATCH_UP + " of group " + replica.spec().logName(),
        () ->
            progress.isInSync()
                    || rebuilds.isInProgress(group)
                    || network.voteGuard().isStandby(replica.brokerId())
                ? OptionalLong.empty()
                : OptionalLong.of(progress.local().appliedIndex()),
        Watchdog.CHECKS_PER_TIMEOUT,
        timeoutCount -> {
          replica.progress().setStalled(CATCH_UP, timeoutCount > 0 && progress.lagsBehindLeader());
          if (timeoutCount == 0) {
            laggingGroups.remove(group);
          } else if (laggingGroups.add(group)) {
            LOG.warn(
                "replica is not catching up: cluster={} {} group={} reason={}",
                network.clusterId(),
                config.logField(),
                replica.spec().logName(),
                progress.outOfSyncReason());
          }
        },
        /* isError= */ false);
  }

  /** Fails the broker on a separate thread, since the failure listener may block. */
  private void failBroker(String reason, @Nullable Throwable cause) {
    Thread.startVirtualThread(() -> failureHandler.accept(reason, cause));
  }

  private void onStalled(GroupReplica replica, String operation, int timeoutCount) {
    replica.progress().setStalled(operation, timeoutCount > 0);
    if (timeoutCount == 0 || !replica.isLeader()) {
      return;
    }
    if (timeoutCount >= 2) {
      failBroker(operation + " of group " + replica.spec().logName() + " has stalled", null);
    } else if (transfersInProgress.add(replica.spec().number())) {
      Thread.startVirtualThread(() -> transferLeadership(replica));
    }
  }

  private void transferLeadership(GroupReplica replica) {
    try {
      LOG.warn(
          "transferring leadership of stalled replica: {} group={}",
          config.logField(),
          replica.spec().logName());
      transfer.transferToAny(replica);
    } finally {
      transfersInProgress.remove(replica.spec().number());
    }
  }

  @Override
  public void close() {
    watchdog.close();
  }
}
