package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.DataGroup;
import io.ottla.cluster.api.FeatureLevel;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.cluster.directory.space.DiskReserve;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.storage.ids.IdLog;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has the local leaders delete expired ids, and keeps the indexes of all local id logs current, so
 * that any replica can lead at once. Runs on a platform thread, because a merge takes seconds.
 */
final class IdMaintenance implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IdMaintenance.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  private final ServingCluster cluster;
  private final Scrubber.LocalBrokers brokers;
  private final DiskReserve reserve;
  private final RecurringTask task;

  IdMaintenance(
      ServingCluster cluster,
      Scrubber.LocalBrokers brokers,
      DiskReserve reserve,
      IdleTracker idleTracker) {
    this.cluster = cluster;
    this.brokers = brokers;
    this.reserve = reserve;
    this.task = RecurringTask.onDemand("ids-" + cluster.name(), INTERVAL, idleTracker, this::run);
  }

  void start() {
    task.start(Thread.ofPlatform().daemon());
  }

  private Duration run() {
    if (cluster.featureLevel() < FeatureLevel.V2_0) {
      return IdleTracker.MAX_SLEEP;
    }
    long untilNanos = System.nanoTime() + INTERVAL.toNanos();
    long waitMs = IdleTracker.MAX_SLEEP.toMillis();
    for (DataGroup group : cluster.dataGroups()) {
      waitMs = Math.min(waitMs, expire(group));
    }

    List<IdLog> pending = new ArrayList<>();
    brokers.stateMachines().values().stream()
        .flatMap(Collection::stream)
        .forEach(replica -> pending.addAll(replica.eventIds().logs().all()));
    do {
      pending.removeIf(log -> task.isClosed() || !updateIndex(log));
    } while (!pending.isEmpty() && System.nanoTime() - untilNanos < 0);
    return pending.isEmpty() ? Duration.ofMillis(waitMs) : Duration.ZERO;
  }

  /** Returns the milliseconds until the group needs another call. */
  private long expire(DataGroup group) {
    long dueMs =
        group.localLeader().map(leader -> leader.eventIds().nextExpiryMs()).orElse(Long.MAX_VALUE);
    long waitMs = dueMs - cluster.clock().millis();
    if (waitMs < 0) {
      var _ = group.accumulator().submit(List.of(new DataCommand.ExpireIds()));
    }
    return Math.max(0, waitMs);
  }

  /** A failure affects no client until a lookup needs the index, which then reports it. */
  private boolean updateIndex(IdLog log) {
    try {
      return log.updateIndex(reserve::reserveBytes);
    } catch (IOException e) {
      LOG.debug("cannot update the index of an id log", e);
      return false;
    }
  }

  @Override
  public void close() {
    task.close();
  }
}
