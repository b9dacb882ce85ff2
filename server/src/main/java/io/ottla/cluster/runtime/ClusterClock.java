package io.ottla.cluster.runtime;

import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.time.ClockFile;
import io.ottla.platform.time.GuardedClock;
import io.ottla.platform.time.GuardedClock.TimeSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The guarded clock of a cluster and its file {@code clock} in the cluster's directory, from which
 * the clock continues after a restart. A thread of its own saves the clock's state every minute.
 * Thread-safe.
 */
final class ClusterClock implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterClock.class);
  private static final Duration KEEP_EVERY = Duration.ofMinutes(1);
  private static final Duration COMPLAIN_EVERY = Duration.ofHours(1);
  private static final Duration MUCH = Duration.ofMinutes(10);

  private final String cluster;
  private final ClockFile file;
  private final GuardedClock clock;
  private final RecurringTask keeping;
  private final Object lock = new Object();
  private long complainedNanos = System.nanoTime() - COMPLAIN_EVERY.toNanos(); // guarded by lock

  private ClusterClock(String cluster, ClockFile file, GuardedClock clock) {
    this.cluster = cluster;
    this.file = file;
    this.clock = clock;
    this.keeping = new RecurringTask("clock-" + cluster, KEEP_EVERY, this::keep);
  }

  /** Opens the clock of the cluster in this directory; it continues from its saved state. */
  static ClusterClock open(String cluster, Disk disk, Path directory, InstantSource wall) {
    ClockFile file = new ClockFile(disk, directory.resolve("clock"));
    return new ClusterClock(cluster, file, GuardedClock.start(TimeSource.of(wall), file.read()));
  }

  /** Returns the clock that measures the age of data. */
  GuardedClock clock() {
    return clock;
  }

  /** Saves the state now and then every minute. */
  void start() {
    keep();
    keeping.start(Thread.ofVirtual());
  }

  /** Saves the state. A failure does no harm: after a restart, old data is only deleted later. */
  private void keep() {
    synchronized (lock) {
      try {
        file.write(clock.history());
      } catch (IOException e) {
        LOG.warn("clock not kept: cluster={} file={}", cluster, file.path(), e);
      }
      complain();
    }
  }

  private void complain() {
    long nowNanos = System.nanoTime();
    Duration ahead = clock.wallClockSkew();
    Duration notBelieved = clock.untrustedTime();
    boolean isFar = ahead.abs().compareTo(MUCH) > 0 || notBelieved.compareTo(MUCH) > 0;
    if (isFar && nowNanos - complainedNanos >= COMPLAIN_EVERY.toNanos()) {
      complainedNanos = nowNanos;
      LOG.warn(
          "the wall clock is not followed: cluster={} wallIsAheadBy={} notBelieved={}; nothing is"
              + " deleted for it, what was appended while the server ran goes in its time",
          cluster,
          ahead,
          notBelieved);
    }
  }

  @Override
  public void close() {
    keeping.close();
    keep();
  }
}
