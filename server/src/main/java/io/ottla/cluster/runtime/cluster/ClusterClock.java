package io.ottla.cluster.runtime.cluster;

import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.disk.Disk;
import io.ottla.platform.time.ClockFile;
import io.ottla.platform.time.ClockHistory;
import io.ottla.platform.time.ClockReading;
import io.ottla.platform.time.Gap;
import io.ottla.platform.time.GuardedClock;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.platform.time.GuardedClockExchange;
import io.ottla.state.metadata.BackupPeriod;
import io.ottla.state.metadata.ClusterIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns a cluster's {@link GuardedClock}. A background thread persists its state every minute to the
 * file {@code clock} in the cluster directory, from which it resumes after a restart. Thread-safe.
 */
public final class ClusterClock implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(ClusterClock.class);
  private static final Duration PERSIST_INTERVAL = Duration.ofMinutes(1);
  private static final Duration LONG_DOWNTIME = Duration.ofMinutes(10);

  private final ClusterIdentity identity;
  private final ClockFile file;
  private final GuardedClock clock;
  private final GuardedClockExchange exchange;
  private final RecurringTask persistTask;
  private final Object lock = new Object();
  private ClockReading lastReading; // guarded by lock

  private ClusterClock(
      ClusterIdentity identity, ClockFile file, GuardedClock clock, GuardedClockExchange exchange) {
    this.identity = identity;
    this.file = file;
    this.clock = clock;
    this.exchange = exchange;
    this.lastReading = clock.now();
    this.persistTask =
        new RecurringTask("clock-" + identity.name(), PERSIST_INTERVAL, this::persist);
  }

  /** Opens the clock in a cluster directory. It resumes from the file, or else from a restore. */
  public static ClusterClock open(
      ClusterIdentity identity,
      Disk disk,
      Path directory,
      InstantSource wallClock,
      GuardedClockExchange exchange) {
    ClockFile file = new ClockFile(disk, directory.resolve("clock"));
    List<Gap> backupPeriods =
        identity.backupPeriods().stream()
            .map(period -> new Gap(period.fromMs(), period.toMs(), 0, true))
            .toList();
    GuardedClock clock =
        GuardedClock.start(
            TimeSource.of(wallClock),
            file.read().or(() -> historyAtRestore(identity)),
            backupPeriods,
            exchange.peerMs(identity.clusterId()));
    return new ClusterClock(identity, file, clock, exchange);
  }

  private static Optional<ClockHistory> historyAtRestore(ClusterIdentity identity) {
    if (identity.backupPeriods().isEmpty()) {
      return Optional.empty();
    }
    BackupPeriod last = identity.backupPeriods().getLast();
    return Optional.of(
        new ClockHistory(last.toMs(), last.wallMs(), List.of(Gap.before(last.toMs()))));
  }

  /** Returns the clock that measures the age of data. */
  public GuardedClock clock() {
    return clock;
  }

  /** Returns the cluster directory that holds the file. */
  Path directory() {
    return file.path().resolveSibling("");
  }

  /** Joins the exchange, and persists the state immediately and every minute from then on. */
  void start() {
    Duration untrusted = clock.untrustedTime();
    if (untrusted.compareTo(LONG_DOWNTIME) > 0) {
      LOG.warn(
          "retention does not count unconfirmed downtime: cluster={} downtime={}",
          identity.name(),
          untrusted);
    }
    exchange.add(identity.clusterId(), clock);
    persist();
    persistTask.start(Thread.ofVirtual());
  }

  /** Persists the state. A failure is harmless: it only delays retention after a restart. */
  private void persist() {
    synchronized (lock) {
      try {
        file.write(clock.history());
      } catch (IOException e) {
        LOG.warn(
            "failed to persist the clock: cluster={} file={}", identity.name(), file.path(), e);
      }
      ClockReading reading = clock.now();
      long stepMs = reading.stepMsSince(lastReading);
      lastReading = reading;
      if (stepMs != 0) {
        LOG.warn(
            "wall clock was set or the machine was suspended; due times follow the wall clock, and"
                + " ages do not: cluster={} stepMs={}",
            identity.name(),
            stepMs);
      }
    }
  }

  @Override
  public void close() {
    exchange.remove(identity.clusterId(), clock);
    persistTask.close();
    persist();
  }
}
