package io.ottla.cluster.runtime.cluster;

import io.ottla.cluster.directory.space.Ballast;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
import io.ottla.cluster.runtime.broker.Broker;
import io.ottla.cluster.runtime.broker.BrokerRestarter;
import io.ottla.cluster.runtime.broker.BrokerState;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.disk.Disk;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the free space on the brokers' disks several times per second, and queues the {@link
 * BrokerRestarter} on the lifecycle thread when a broker may need to be restarted or suspended.
 * Runs on its own thread, so that a hung disk blocks nothing else.
 */
final class BrokerMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerMonitor.class);

  /** Kept short, because a fast disk can fill by gigabytes per second. */
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(250);

  private final DiskSpaceMonitor spaceMonitor;
  private final List<Broker> brokers;
  private final Disk disk;
  private final Map<Broker, Ballast> ballasts = new HashMap<>();
  private final BrokerRestarter restarter;
  private final Executor lifecycle;
  private final Runnable onChange;
  private final IdleTracker idleTracker;
  private final RecurringTask task;

  /** Ensures that at most one run of the restarter is queued. */
  private final AtomicBoolean isRestarterQueued = new AtomicBoolean();

  /**
   * Creates a monitor that is not started yet.
   *
   * @param lifecycle the executor that starts and stops brokers
   * @param onChange called on that executor after a broker was started or stopped; must not block
   */
  BrokerMonitor(
      String clusterName,
      ClusterContext context,
      DiskSpaceMonitor spaceMonitor,
      List<Broker> brokers,
      BrokerRestarter restarter,
      Executor lifecycle,
      Runnable onChange) {
    this.spaceMonitor = spaceMonitor;
    this.idleTracker = context.idleTracker();
    this.brokers = brokers;
    this.disk = context.disk();
    this.restarter = restarter;
    this.lifecycle = lifecycle;
    this.onChange = onChange;
    this.task =
        RecurringTask.onDemand(
            "broker-monitor-" + clusterName, CHECK_INTERVAL, idleTracker, this::check);
  }

  void start() {
    task.start(Thread.ofPlatform().daemon());
  }

  private Duration check() {
    spaceMonitor.poll(id -> brokers.stream().anyMatch(broker -> broker.id() == id));
    ballasts.keySet().retainAll(brokers);
    for (Broker broker : brokers) {
      boolean isRunning = broker.state() == BrokerState.RUNNING;
      ballasts
          .computeIfAbsent(broker, _ -> new Ballast(disk, broker.directory()))
          .update(spaceMonitor.reading(broker.id()), isRunning);
    }
    if (shouldRunRestarter() && isRestarterQueued.compareAndSet(false, true)) {
      idleTracker.markActive();
      try {
        lifecycle.execute(this::runRestarter);
      } catch (RejectedExecutionException e) {
        LOG.debug("the cluster is closed", e);
      }
    }
    return IdleTracker.IDLE_POLL_INTERVAL; // Another program may fill the disk.
  }

  private boolean shouldRunRestarter() {
    if (!spaceMonitor.hasFreeSpace()) {
      return true;
    }
    for (Broker broker : brokers) {
      if (broker.state() == BrokerState.WAITING || broker.isDirectoryMissing()) {
        return true;
      }
    }
    return false;
  }

  private void runRestarter() {
    isRestarterQueued.set(false);
    if (restarter.runOnce()) {
      onChange.run();
    }
  }

  /**
   * Describes the brokers that have failed, are waiting or are rebuilding replicas. Returns a
   * parenthesized message suffix, or an empty string if there are none.
   */
  String describeUnavailableBrokers() {
    List<String> reasons = new ArrayList<>();
    for (Broker broker : brokers) {
      broker
          .failure()
          .filter(_ -> broker.directoryError().isEmpty())
          .ifPresent(failure -> reasons.add("broker " + broker.id() + ": " + failure.wireReason()));
      if (broker.raft().filter(raft -> raft.rebuildsInProgress() > 0).isPresent()) {
        reasons.add("broker " + broker.id() + ": some replicas cannot vote until they are rebuilt");
      }
    }
    return reasons.isEmpty() ? "" : " (" + String.join("; ", reasons) + ")";
  }

  @Override
  public void close() {
    task.close();
  }
}
