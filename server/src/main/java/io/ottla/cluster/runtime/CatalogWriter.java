package io.ottla.cluster.runtime;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.concurrent.WakeupSignal;
import io.ottla.storage.catalog.CatalogSnapshot;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Writes the SQL view of a cluster into the catalog of each running broker, with a short delay. It
 * has a thread of its own, which sleeps until something has changed and writes at most once per
 * interval. It also writes from time to time without a change, so that a catalog that another
 * program had locked catches up.
 */
final class CatalogWriter implements AutoCloseable {
  private static final Duration IDLE = Duration.ofSeconds(1);

  private final Cluster cluster;
  private final Duration interval;
  private final WakeupSignal nudge;
  private volatile boolean closed;

  CatalogWriter(Cluster cluster, Duration interval, IdleTracker activity) {
    this.nudge = new WakeupSignal(activity);
    this.cluster = cluster;
    this.interval = interval;
  }

  void start() {
    Loop.on(Thread.ofPlatform().daemon(), "catalog-" + cluster.name(), this::turn).start();
  }

  /** Reports a change of the data that the catalog shows. Never blocks. */
  void nudge() {
    nudge.give();
  }

  private boolean turn() throws InterruptedException {
    nudge.await(IDLE);
    if (!closed && cluster.hasView()) {
      CatalogSnapshot snapshot = CatalogRows.of(cluster);
      for (Broker broker : cluster.places().here()) {
        broker.catalog().ifPresent(catalog -> catalog.project(snapshot));
      }
    }
    TimeUnit.NANOSECONDS.sleep(interval.toNanos());
    return !closed;
  }

  @Override
  public void close() {
    closed = true;
    nudge();
  }
}
