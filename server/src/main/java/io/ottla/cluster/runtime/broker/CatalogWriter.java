package io.ottla.cluster.runtime.broker;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.storage.catalog.CatalogSnapshot;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Asynchronously writes a cluster's state to the SQL catalog of each running local broker. It
 * writes after a change, after a failed write, and when it finds that another program has modified
 * a catalog. Thread-safe.
 *
 * <p>A write compares all rows. The time between writes therefore grows with the number of
 * partitions, so that frequent offset commits cost no more in a large cluster than in a small one.
 */
public final class CatalogWriter implements AutoCloseable {
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
  private static final Duration DELAY_PER_PARTITION = Duration.ofMillis(1);

  private final List<Broker> localBrokers;

  /** Returns empty while the cluster has no metadata to show. */
  private final Supplier<Optional<CatalogSnapshot>> snapshots;

  private final RecurringTask task;
  private final AtomicLong changeCount = new AtomicLong();
  private long writtenChangeCount = -1; // writer thread only
  private long nextWriteNanos = System.nanoTime(); // writer thread only

  public CatalogWriter(
      String clusterName,
      List<Broker> localBrokers,
      Supplier<Optional<CatalogSnapshot>> snapshots,
      Duration interval) {
    this.localBrokers = localBrokers;
    this.snapshots = snapshots;
    this.task = RecurringTask.onDemand("catalog-" + clusterName, interval, this::writeIfNeeded);
  }

  public void start() {
    task.start(Thread.ofPlatform().daemon());
  }

  /** Signals that data shown in the catalog has changed. Does not block. */
  public void wakeUp() {
    changeCount.incrementAndGet();
    task.wakeUp();
  }

  private Duration writeIfNeeded() {
    long count = changeCount.get();
    List<BrokerCatalog> catalogs =
        localBrokers.stream().flatMap(broker -> broker.catalog().stream()).toList();
    if (count == writtenChangeCount && catalogs.stream().allMatch(BrokerCatalog::isUpToDate)) {
      return IdleTracker.MAX_SLEEP;
    }
    long remainingNanos = nextWriteNanos - System.nanoTime();
    if (remainingNanos > 0) {
      return Duration.ofNanos(remainingNanos);
    }
    Optional<CatalogSnapshot> snapshot = snapshots.get();
    if (snapshot.isPresent()) {
      catalogs.forEach(catalog -> catalog.update(snapshot.get()));
      writtenChangeCount = count;
      nextWriteNanos =
          System.nanoTime() + DELAY_PER_PARTITION.toNanos() * snapshot.get().partitions().size();
    }
    return RETRY_INTERVAL;
  }

  @Override
  public void close() {
    task.close();
  }
}
