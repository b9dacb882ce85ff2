package io.ottla.cluster.maintenance;

import io.ottla.cluster.api.PartitionHolds;
import io.ottla.cluster.api.ServingCluster;
import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.time.GuardedClock;
import io.ottla.state.partition.DataGroupStateMachine;
import io.ottla.state.producer.ProducerMemory;
import java.time.Duration;
import java.util.Collection;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The background tasks of one cluster, each on its own thread. They are the reconciler, the
 * retention sweep, the expiry and the shortening of producers, the compactor and the scrubber.
 * Thread-safe.
 */
public final class MaintenanceTasks implements AutoCloseable {
  private static final Duration EXPIRY_PAUSE = Duration.ofMinutes(10);
  private static final Duration SHORTENING_PAUSE = Duration.ofSeconds(1);

  private final Reconciler reconciler;
  private final ProducerExpiry producerExpiry;
  private final Compactor compactor;
  private final Scrubber scrubber;
  private final RetentionSweeper sweeper;
  private final RecurringTask retention;
  private final RecurringTask expiry;
  private final RecurringTask shortening;

  /**
   * The intervals and limits of the background tasks.
   *
   * @param retentionInterval the time between two searches for records that exceed their retention
   * @param compactionInterval the time between two searches for superseded records
   * @param tombstoneRetention the least time for which compaction leaves a tombstone
   * @param scrubPace the pace that the scrubbers of all clusters share
   */
  public record UpkeepPace(
      Duration retentionInterval,
      Duration compactionInterval,
      Duration tombstoneRetention,
      ScrubThrottler scrubPace) {}

  /**
   * The memory for producers.
   *
   * @param windows the memory for the sequence windows of all partitions
   * @param hasMany returns whether so many producers are registered that unused ones expire early
   */
  public record Producers(ProducerMemory windows, BooleanSupplier hasMany) {}

  /**
   * Creates the background tasks of a cluster, without starting them.
   *
   * @param holds the partitions whose records must stay for a backup
   * @param stores returns the stores of all replicas in this process, including those that do not
   *     lead
   */
  public MaintenanceTasks(
      ServingCluster cluster,
      GuardedClock clock,
      UpkeepPace pace,
      Producers producers,
      PartitionHolds holds,
      IdleTracker activity,
      Supplier<Collection<DataGroupStateMachine>> stores) {
    String name = cluster.name();
    this.reconciler = new Reconciler(cluster, activity);
    this.sweeper = new RetentionSweeper(cluster, clock, holds);
    this.retention =
        new RecurringTask("retention-" + name, pace.retentionInterval(), sweeper::sweep);
    this.producerExpiry = new ProducerExpiry(cluster, producers.hasMany(), clock);
    this.expiry = new RecurringTask("producer-expiry-" + name, EXPIRY_PAUSE, producerExpiry::sweep);
    this.shortening =
        new RecurringTask(
            "producer-shortening-" + name,
            SHORTENING_PAUSE,
            activity,
            new ProducerStateEviction(cluster, producers.windows(), clock)::sweep);
    this.compactor =
        new Compactor(cluster, clock, holds, pace.compactionInterval(), pace.tombstoneRetention());
    this.scrubber =
        new Scrubber(
            name,
            stores,
            () -> cluster.dataGroups().stream().anyMatch(group -> group.accumulator().hasQueued()),
            pace.scrubPace());
  }

  public void start() {
    reconciler.start();
    retention.start(Thread.ofVirtual());
    expiry.start(Thread.ofVirtual());
    shortening.start(Thread.ofVirtual());
    compactor.start();
    scrubber.start();
  }

  public Reconciler reconciler() {
    return reconciler;
  }

  public ProducerExpiry producerExpiry() {
    return producerExpiry;
  }

  public Compactor compactor() {
    return compactor;
  }

  /** Returns the work that the tasks have done so far. */
  public MaintenanceStats counts() {
    Scrubber.ScrubCounts scrubbed = scrubber.counts();
    return new MaintenanceStats(
        sweeper.expiredRecords(),
        compactor.compactions(),
        compactor.compactedBytes(),
        scrubbed.bytes(),
        scrubbed.damaged(),
        scrubbed.repaired());
  }

  /** Closes all tasks, so that none of them begins another run. */
  @Override
  public void close() {
    retention.close();
    expiry.close();
    shortening.close();
    compactor.close();
    scrubber.close();
    reconciler.close();
  }
}
