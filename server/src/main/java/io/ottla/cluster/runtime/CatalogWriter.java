package io.ottla.cluster.runtime;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.storage.catalog.CatalogSnapshot;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Writes the SQL view of a cluster into the catalog of each running broker, with a short delay. It
 * has a thread of its own, which sleeps until something has changed and writes at most once per
 * interval. It also writes from time to time without a change, so that a catalog that another
 * program had locked catches up.
 */
final class CatalogWriter implements AutoCloseable {
  private static final Duration IDLE = Duration.ofSeconds(1);

  private final String clusterName;
  private final List<Broker> localBrokers;

  /** Returns empty while the cluster has no metadata to show. */
  private final Supplier<Optional<CatalogSnapshot>> snapshots;

  private final Duration interval;
  private final WakeupSignal nudge;
  private volatile boolean closed;

  CatalogWriter(
      String clusterName,
      List<Broker> localBrokers,
      Supplier<Optional<CatalogSnapshot>> snapshots,
      Duration interval,
      IdleTracker activity) {
    this.nudge = new WakeupSignal(activity);
    this.clusterName = clusterName;
    this.localBrokers = localBrokers;
    this.snapshots = snapshots;
    this.interval = interval;
  }

  void start() {
    Loop.create(Thread.ofPlatform().daemon(), "catalog-" + clusterName, this::turn).start();
  }

  /** Reports a change of the data that the catalog shows. Never blocks. */
  void nudge() {
    nudge.signal();
  }

  private boolean turn() throws InterruptedException {
    nudge.await(IDLE);
    if (!closed) {
      snapshots.get().ifPresent(this::write);
    }
    TimeUnit.NANOSECONDS.sleep(interval.toNanos());
    return !closed;
  }

  private void write(CatalogSnapshot snapshot) {
    for (Broker broker : localBrokers) {
      broker.catalog().ifPresent(catalog -> catalog.project(snapshot));
    }
  }

  @Override
  public void close() {
    closed = true;
    nudge();
  }
}
