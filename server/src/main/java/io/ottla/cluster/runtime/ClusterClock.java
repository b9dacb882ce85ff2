package io.ottla.cluster.runtime;

import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.time.ClockFile;
import io.ottla.platform.time.Gap;
import io.ottla.platform.time.GuardedClock;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns a cluster's {@link GuardedClock}. A background thread persists its state every minute to the
 * file {@code clock} in the cluster directory, from which it resumes after a restart. Thread-safe.
 */
final class ClusterClock implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterClock.class);
  private static final Duration PERSIST_INTERVAL = Duration.ofMinutes(1);
  private static final Duration WARNING_INTERVAL = Duration.ofHours(1);
  private static final Duration SKEW_WARNING_THRESHOLD = Duration.ofMinutes(10);

  private final String clusterName;
  private final ClockFile file;
  private final GuardedClock clock;
  private final RecurringTask persistTask;
  private final Object lock = new Object();
  private long lastWarningNanos = System.nanoTime() - WARNING_INTERVAL.toNanos(); // guarded by lock

  private ClusterClock(String clusterName, ClockFile file, GuardedClock clock) {
    this.clusterName = clusterName;
    this.file = file;
    this.clock = clock;
    this.persistTask = new RecurringTask("clock-" + clusterName, PERSIST_INTERVAL, this::persist);
  }

  /** Opens the clock in a cluster directory, resuming from its persisted state. */
  static ClusterClock open(
      ClusterIdentity identity, Disk disk, Path directory, InstantSource wallClock) {
    ClockFile file = new ClockFile(disk, directory.resolve("clock"));
    List<Gap> backupPeriods =
        identity.backupPeriods().stream()
            .filter(period -> period.fromMs() < period.toMs())
            .map(period -> new Gap(period.fromMs(), period.toMs(), 0, true))
            .toList();
    return new ClusterClock(
        identity.name(),
        file,
        GuardedClock.start(TimeSource.of(wallClock), file.read(), backupPeriods));
  }

  /** Returns the clock that measures the age of data. */
  GuardedClock clock() {
    return clock;
  }

  /** Returns the cluster directory that holds the file. */
  Path directory() {
    return file.path().resolveSibling("");
  }

  /** Persists the state immediately, and every minute from then on. */
  void start() {
    persist();
    persistTask.start(Thread.ofVirtual());
  }

  /** Persists the state. A failure is harmless: it only delays retention after a restart. */
  private void persist() {
    synchronized (lock) {
      try {
        file.write(clock.history());
      } catch (IOException e) {
        LOG.warn("failed to persist the clock: cluster={} file={}", clusterName, file.path(), e);
      }
      warnIfSkewed();
    }
  }

  private void warnIfSkewed() {
    long nowNanos = System.nanoTime();
    Duration skew = clock.wallClockSkew();
    Duration untrustedGaps = clock.untrustedTime();
    boolean isSkewed =
        skew.abs().compareTo(SKEW_WARNING_THRESHOLD) > 0
            || untrustedGaps.compareTo(SKEW_WARNING_THRESHOLD) > 0;
    if (isSkewed && nowNanos - lastWarningNanos >= WARNING_INTERVAL.toNanos()) {
      lastWarningNanos = nowNanos;
      LOG.warn(
          "retention clock diverges from the wall clock: cluster={} wallIsAheadBy={}"
              + " untrustedGaps={}; no data is deleted early, and data appended while the server"
              + " was running expires on schedule",
          clusterName,
          skew,
          untrustedGaps);
    }
  }

  @Override
  public void close() {
    persistTask.close();
    persist();
  }
}
