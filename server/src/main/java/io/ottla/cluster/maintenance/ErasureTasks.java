package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.replication.api.ErasureDeadline;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * Runs the erasure of deleted records and of keys, which share a platform thread because both copy
 * segments and the latter hashes every key. {@link ErasureTracker} has a thread of its own, so that
 * a long step delays no completion. Thread-safe.
 */
final class ErasureTasks implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofMillis(200);

  private final ServingCluster cluster;
  private final Duration sweepInterval;
  private final ErasureSweeper sweeper;
  private final KeyEraser keyEraser;
  private final ErasureTracker tracker;
  private final RecurringTask rewriteTask;
  private final RecurringTask trackerTask;

  /** Confined to the thread of {@link #rewriteTask}. */
  private long nextSweepNanos;

  ErasureTasks(
      ServingCluster cluster, MaintenanceTasks.MaintenanceConfig config, IdleTracker idleTracker) {
    ErasureDeadline deadline = config.replication().erasureDeadline();
    this.cluster = cluster;
    this.sweepInterval = deadline.checkInterval();
    this.nextSweepNanos = System.nanoTime() + sweepInterval.toNanos();
    this.sweeper = new ErasureSweeper(cluster, deadline);
    this.keyEraser = new KeyEraser(cluster, config.isDiskFilling());
    this.tracker = new ErasureTracker(cluster, deadline, config.archive());
    Duration interval = Collections.min(List.of(INTERVAL, sweepInterval));
    this.rewriteTask =
        RecurringTask.onDemand("erasure-" + cluster.name(), interval, idleTracker, this::rewrite);
    this.trackerTask =
        RecurringTask.onDemand(
            "erasure-tracker-" + cluster.name(), INTERVAL, idleTracker, tracker::sweep);
  }

  void start() {
    rewriteTask.start(Thread.ofPlatform().daemon());
    trackerTask.start(Thread.ofVirtual());
  }

  private Duration rewrite() {
    do {
      if (System.nanoTime() - nextSweepNanos >= 0) {
        nextSweepNanos = System.nanoTime() + sweepInterval.toNanos();
        sweeper.sweep();
      }
    } while (keyEraser.sweep() && !rewriteTask.isClosed());
    return cluster.view().erasures().runningByTopic().isEmpty()
        ? Duration.ofNanos(Math.max(0, nextSweepNanos - System.nanoTime()))
        : Duration.ZERO;
  }

  /** Returns by how much the oldest pending erasure of either kind has exceeded the deadline. */
  Duration overdue() {
    return Collections.max(List.of(sweeper.overdue(), tracker.overdue()));
  }

  @Override
  public void close() {
    rewriteTask.close();
    trackerTask.close();
  }
}
