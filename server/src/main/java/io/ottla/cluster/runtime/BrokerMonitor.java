package io.ottla.cluster.runtime;

import io.ottla.cluster.directory.space.Ballast;
import io.ottla.cluster.directory.space.DiskSpaceMonitor;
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
 * Checks the free space on the brokers' disks several times a second. If brokers wait or should
 * step aside, it queues a step in the cluster's life cycle. It has a thread of its own, so a disk
 * that hangs delays only this thread.
 */
final class BrokerMonitor implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerMonitor.class);

  /**
   * The pause between checks. It is short, as a fast disk can lose gigabytes of space in a second.
   */
  private static final Duration PAUSE = Duration.ofMillis(250);

  private final DiskSpaceMonitor space;
  private final List<Broker> brokers;
  private final Disk disk;
  private final Map<Broker, Ballast> ballasts = new HashMap<>();
  private final BrokerRestarter revival;
  private final Executor lifeCycle;
  private final Runnable onChange;
  private final IdleTracker activity;
  private final RecurringTask task;

  /** True while a step is queued in the life cycle; one queued step is enough. */
  private final AtomicBoolean queued = new AtomicBoolean();

  /**
   * Creates a watch that is not started yet.
   *
   * @param lifeCycle the thread that starts and stops brokers
   * @param onChange called on that thread after a broker was started or stopped; must be quick
   */
  BrokerMonitor(
      String cluster,
      ClusterContext context,
      DiskSpaceMonitor space,
      List<Broker> brokers,
      BrokerRestarter revival,
      Executor lifeCycle,
      Runnable onChange) {
    this.space = space;
    this.activity = context.activity();
    this.brokers = brokers;
    this.disk = context.disk();
    this.revival = revival;
    this.lifeCycle = lifeCycle;
    this.onChange = onChange;
    this.task = new RecurringTask("broker-watch-" + cluster, PAUSE, activity, this::look);
  }

  void start() {
    task.start(Thread.ofPlatform().daemon());
  }

  private void look() {
    space.look(id -> brokers.stream().anyMatch(broker -> broker.id() == id));
    ballasts.keySet().retainAll(brokers);
    for (Broker broker : brokers) {
      boolean runs = broker.state() == BrokerState.RUNNING;
      ballasts
          .computeIfAbsent(broker, _ -> new Ballast(disk, broker.directory()))
          .tend(space.of(broker.id()), runs);
    }
    if (isSomethingDue() && queued.compareAndSet(false, true)) {
      activity.markActive();
      try {
        lifeCycle.execute(this::tend);
      } catch (RejectedExecutionException e) {
        LOG.debug("the cluster has ended", e);
      }
    }
  }

  private boolean isSomethingDue() {
    if (!space.isRoomy()) {
      return true;
    }
    for (Broker broker : brokers) {
      if (broker.state() == BrokerState.WAITING || broker.lacksHome()) {
        return true;
      }
    }
    return false;
  }

  private void tend() {
    queued.set(false);
    if (revival.look()) {
      onChange.run();
    }
  }

  /**
   * Returns the reasons why brokers have failed, wait or lack replicas, in brackets; empty if there
   * are none.
   */
  String whyBrokersAreAway() {
    List<String> away = new ArrayList<>();
    for (Broker broker : brokers) {
      broker
          .failure()
          .filter(_ -> broker.refusal().isEmpty())
          .ifPresent(failure -> away.add("broker " + broker.id() + ": " + failure.wireReason()));
      if (broker.raft().filter(raft -> raft.rebuildsInProgress() > 0).isPresent()) {
        away.add(
            "broker " + broker.id() + ": it has replicas that do not vote until they are rebuilt");
      }
    }
    return away.isEmpty() ? "" : " (" + String.join("; ", away) + ")";
  }

  @Override
  public void close() {
    task.close();
  }
}
