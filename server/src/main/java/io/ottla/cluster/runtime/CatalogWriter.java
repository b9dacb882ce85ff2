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
 * Asynchronously writes a cluster's state to the SQL catalog of each running local broker. Its
 * thread wakes up on changes and writes at most once per interval. It also writes periodically
 * without a change, so that a catalog catches up after another program has locked it.
 */
final class CatalogWriter implements AutoCloseable {
  private static final Duration IDLE_INTERVAL = Duration.ofSeconds(1);

  private final String clusterName;
  private final List<Broker> localBrokers;

  /** Returns empty while the cluster has no metadata to show. */
  private final Supplier<Optional<CatalogSnapshot>> snapshots;

  private final Duration interval;
  private final WakeupSignal wakeupSignal;
  private volatile boolean closed;

  CatalogWriter(
      String clusterName,
      List<Broker> localBrokers,
      Supplier<Optional<CatalogSnapshot>> snapshots,
      Duration interval,
      IdleTracker idleTracker) {
    this.wakeupSignal = new WakeupSignal(idleTracker);
    this.clusterName = clusterName;
    this.localBrokers = localBrokers;
    this.snapshots = snapshots;
    this.interval = interval;
  }

  void start() {
    Loop.create(Thread.ofPlatform().daemon(), "catalog-" + clusterName, this::runOnce).start();
  }

  /** Signals that data shown in the catalog has changed. Does not block. */
  void wakeUp() {
    wakeupSignal.signal();
  }

  private boolean runOnce() throws InterruptedException {
    wakeupSignal.await(IDLE_INTERVAL);
    if (!closed) {
      snapshots.get().ifPresent(this::write);
    }
    TimeUnit.NANOSECONDS.sleep(interval.toNanos());
    return !closed;
  }

  private void write(CatalogSnapshot snapshot) {
    for (Broker broker : localBrokers) {
      broker.catalog().ifPresent(catalog -> catalog.update(snapshot));
    }
  }

  @Override
  public void close() {
    closed = true;
    wakeUp();
  }
}
