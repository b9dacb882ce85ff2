package io.ottla.replication;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects tasks that have stopped making progress, for example on a hung disk, which blocks forever
 * instead of throwing.
 *
 * <p>Each task exposes a progress counter, and is stalled if the counter is unchanged for a number
 * of consecutive checks. Counting checks instead of elapsed time avoids false alarms after a
 * process pause, during which no checks run.
 *
 * <h2>Threads</h2>
 *
 * One thread checks all tasks. It must never block, so it reads only volatile fields. A second
 * thread probes each journal for its last index, which may block on the journal lock. The probe is
 * monitored like any other task.
 */
final class Watchdog implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Watchdog.class);

  /** Number of checks per stall timeout. */
  static final int CHECKS_PER_TIMEOUT = 20;

  private final String logField;
  private final Supplier<List<MonitoredTask>> tasks;
  private final Runnable probe;
  private final IdleTracker idleTracker;
  private final RecurringTask checkTask;
  private final RecurringTask probeTask;
  private final Map<Object, Observation> observations = new HashMap<>();
  private final AtomicLong probesStarted = new AtomicLong();
  private volatile boolean probeInProgress;

  /**
   * A task that is expected to make progress. Immutable.
   *
   * @param key identifies the task across checks
   * @param name a human-readable name
   * @param progress returns the progress counter, or empty while the task is idle; must not block
   * @param timeoutChecks the number of checks without progress after which the task is stalled
   * @param onStalled called on every check while the task is stalled, with the number of timeouts
   *     elapsed (at least 1), and with 0 when the task resumes; must not block
   * @param isError whether a stall is logged as an error. False for a task that depends on other
   *     brokers, whose owner logs the reason
   */
  record MonitoredTask(
      Object key,
      String name,
      Supplier<OptionalLong> progress,
      int timeoutChecks,
      Consumer<Integer> onStalled,
      boolean isError) {
    MonitoredTask(
        Object key,
        String name,
        Supplier<OptionalLong> progress,
        int timeoutChecks,
        Consumer<Integer> onStalled) {
      this(key, name, progress, timeoutChecks, onStalled, true);
    }
  }

  /** A task's last progress counter, and the number of later checks that found it unchanged. */
  private record Observation(long progress, int unchangedChecks, boolean stalled) {}

  /**
   * Creates a watchdog, which is inactive until {@link #start}.
   *
   * @param logField identifies the broker or voter in log lines
   * @param stallTimeout the time without progress after which a task is stalled
   * @param idleTracker kept active while a busy task makes no progress
   * @param tasks returns the tasks to check; must not block
   * @param probe probes the journals on a dedicated thread; may block
   */
  Watchdog(
      int brokerId,
      String logField,
      Duration stallTimeout,
      IdleTracker idleTracker,
      Supplier<List<MonitoredTask>> tasks,
      Runnable probe) {
    this.logField = logField;
    this.idleTracker = idleTracker;
    Duration checkInterval = stallTimeout.dividedBy(CHECKS_PER_TIMEOUT);
    this.tasks = tasks;
    this.probe = probe;
    this.checkTask =
        RecurringTask.onDemand(
            "ottla-watchdog-" + brokerId,
            checkInterval,
            idleTracker,
            () -> {
              checkAll();
              return RecurringTask.repeatIf(!observations.isEmpty());
            });
    this.probeTask =
        new RecurringTask(
            "ottla-watchdog-probe-" + brokerId, checkInterval, idleTracker, this::runProbe);
  }

  void start() {
    checkTask.start(Thread.ofPlatform().daemon());
    probeTask.start(Thread.ofPlatform().daemon());
  }

  private void runProbe() {
    probesStarted.incrementAndGet();
    probeInProgress = true;
    try {
      probe.run();
    } finally {
      probeInProgress = false;
    }
  }

  /**
   * Returns the sequence number of the running probe, or empty if none is running. Used to detect a
   * stuck journal lock.
   */
  OptionalLong probeProgress() {
    return probeInProgress ? OptionalLong.of(probesStarted.get()) : OptionalLong.empty();
  }

  /** Checks every task once. */
  void checkAll() {
    Set<Object> currentKeys = new HashSet<>();
    for (MonitoredTask task : new ArrayList<>(tasks.get())) {
      currentKeys.add(task.key());
      OptionalLong progress = task.progress().get();
      Observation previous = observations.get(task.key());
      if (progress.isEmpty() || previous == null || previous.progress() != progress.getAsLong()) {
        clearStall(task, previous);
        if (progress.isPresent()) {
          observations.put(task.key(), new Observation(progress.getAsLong(), 0, false));
        } else {
          observations.remove(task.key());
        }
        continue;
      }
      idleTracker.markActive();
      int unchangedChecks = previous.unchangedChecks() + 1;
      boolean stalled = unchangedChecks >= task.timeoutChecks();
      observations.put(task.key(), new Observation(previous.progress(), unchangedChecks, stalled));
      if (stalled) {
        if (task.isError() && !previous.stalled()) {
          LOG.error(
              "task stalled: {} task={} progress={}", logField, task.name(), previous.progress());
        }
        task.onStalled().accept(unchangedChecks / task.timeoutChecks());
      }
    }
    observations.keySet().retainAll(currentKeys);
  }

  private void clearStall(MonitoredTask task, @Nullable Observation previous) {
    if (previous != null && previous.stalled()) {
      if (task.isError()) {
        LOG.warn("stalled task resumed: {} task={}", logField, task.name());
      }
      task.onStalled().accept(0);
    }
  }

  /** Stops monitoring without waiting for a stalled probe. */
  @Override
  public void close() {
    checkTask.close();
    probeTask.close();
  }
}
