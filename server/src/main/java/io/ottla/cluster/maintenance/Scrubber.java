package io.ottla.cluster.maintenance;

import io.ottla.platform.concurrent.IdleTracker;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.state.partition.DataGroupStateMachine;
import io.ottla.state.partition.PartitionReplica;
import io.ottla.storage.log.LogRepair;
import io.ottla.storage.log.LogRepair.ScrubCursor;
import io.ottla.storage.log.LogRepair.ScrubResult;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Continuously reads all local replicas of a cluster, one at a time and at a throttled rate, to
 * detect and repair corruption while another replica still has an intact copy. Repairs of known
 * corruption are retried periodically, even under load.
 *
 * <p>Runs on a dedicated platform thread. Until that is started, another thread may call {@link
 * #step}. Progress is not persisted, so a restart begins a new pass.
 */
public final class Scrubber implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
  private static final Duration STEP_INTERVAL = Duration.ofMillis(250);

  /**
   * The minimum time between the starts of two passes, so that small logs are not reread
   * constantly.
   */
  private static final long MIN_PASS_INTERVAL_NANOS = Duration.ofSeconds(20).toNanos();

  private static final long REPAIR_RETRY_NANOS = Duration.ofSeconds(5).toNanos();

  /** The maximum number of consecutive steps that are skipped under load. */
  private static final int MAX_SKIPPED_STEPS = 20;

  private final Supplier<Collection<DataGroupStateMachine>> stateMachines;
  private final BooleanSupplier busy;
  private final ScrubThrottler throttler;
  private final RecurringTask task;

  /** Lets the task sleep between passes. */
  private final IdleTracker idleTracker = new IdleTracker(STEP_INTERVAL.multipliedBy(4));

  private final Deque<PartitionReplica> remainingReplicas = new ArrayDeque<>();
  private Optional<ScrubCursor> resumePoint = Optional.empty();
  private long passStartNanos = System.nanoTime() - MIN_PASS_INTERVAL_NANOS;
  private long lastRetryNanos = System.nanoTime() - REPAIR_RETRY_NANOS;
  private int skippedSteps;
  private volatile ScrubStats stats = new ScrubStats(0, 0, 0, 0);

  /**
   * Cumulative counters since the scrubber was created. Immutable.
   *
   * @param passes the completed passes over all replicas
   * @param bytes the bytes read
   * @param corruptRanges the corrupt ranges found; an unrepaired range is counted again in each
   *     pass
   * @param repairedRanges the ranges repaired
   */
  record ScrubStats(long passes, long bytes, long corruptRanges, long repairedRanges) {}

  /**
   * Creates a scrubber without starting it.
   *
   * @param stateMachines supplies the state machines of all local replicas, including followers
   * @param busy returns whether client requests are waiting for the disk
   */
  Scrubber(
      String cluster,
      Supplier<Collection<DataGroupStateMachine>> stateMachines,
      BooleanSupplier busy,
      ScrubThrottler throttler) {
    this.stateMachines = stateMachines;
    this.busy = busy;
    this.throttler = throttler;
    this.task = new RecurringTask("scrubber-" + cluster, STEP_INTERVAL, idleTracker, this::step);
  }

  void start() {
    task.start(Thread.ofPlatform().daemon());
  }

  ScrubStats stats() {
    return stats;
  }

  /** Scrubs as many bytes as the throttler allows. Must not be called concurrently. */
  void step() {
    retryRepairsIfDue();
    if (busy.getAsBoolean() && skippedSteps < MAX_SKIPPED_STEPS) {
      skippedSteps++;
      idleTracker.markActive();
      return;
    }
    skippedSteps = 0;
    long availableBytes = throttler.available();
    while (availableBytes > 0 && !task.isClosed() && continueOrStartPass()) {
      long bytes = scrub(remainingReplicas.peek(), availableBytes);
      throttler.consume(bytes);
      availableBytes -= bytes;
    }
    if (!remainingReplicas.isEmpty()) {
      idleTracker.markActive();
    }
  }

  private boolean continueOrStartPass() {
    if (!remainingReplicas.isEmpty()) {
      return true;
    }
    long nowNanos = System.nanoTime();
    if (nowNanos - passStartNanos < MIN_PASS_INTERVAL_NANOS) {
      return false;
    }
    passStartNanos = nowNanos;
    stateMachines
        .get()
        .forEach(stateMachine -> remainingReplicas.addAll(stateMachine.partitions()));
    resumePoint = Optional.empty();
    return !remainingReplicas.isEmpty();
  }

  /** Scrubs a replica from the resume point, and returns the number of bytes read. */
  private long scrub(PartitionReplica replica, long maxBytes) {
    try {
      ScrubResult result = replica.repair().scrub(resumePoint, maxBytes);
      resumePoint = result.next();
      addToStats(result.bytesRead(), result.corruptCount(), result.repairedCount());
      if (resumePoint.isEmpty()) {
        finishReplica();
      }
      return result.bytesRead();
    } catch (IOException e) {
      // The broker is stopping, or the partition was dropped or trimmed. The next pass retries.
      LOG.debug(
          "scrub aborted: topic={} partition={}", replica.topicName(), replica.partition(), e);
      finishReplica();
      return 0;
    }
  }

  private void finishReplica() {
    remainingReplicas.remove();
    resumePoint = Optional.empty();
    if (remainingReplicas.isEmpty()) {
      ScrubStats before = stats;
      stats =
          new ScrubStats(
              before.passes() + 1, before.bytes(), before.corruptRanges(), before.repairedRanges());
    }
  }

  private void retryRepairsIfDue() {
    long nowNanos = System.nanoTime();
    if (nowNanos - lastRetryNanos < REPAIR_RETRY_NANOS) {
      return;
    }
    lastRetryNanos = nowNanos;
    for (DataGroupStateMachine stateMachine : stateMachines.get()) {
      for (PartitionReplica replica : stateMachine.partitions()) {
        retryRepair(replica.repair());
      }
    }
  }

  private void retryRepair(LogRepair repair) {
    try {
      if (!task.isClosed()) {
        addToStats(0, 0, repair.retryRepairs());
      }
    } catch (IOException e) {
      LOG.debug("repair attempt failed", e);
    }
  }

  private void addToStats(long bytes, int corruptRanges, int repairedRanges) {
    ScrubStats before = stats;
    stats =
        new ScrubStats(
            before.passes(),
            before.bytes() + bytes,
            before.corruptRanges() + corruptRanges,
            before.repairedRanges() + repairedRanges);
  }

  @Override
  public void close() {
    task.close();
  }
}
