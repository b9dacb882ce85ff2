package io.ottla.cluster.maintenance;

import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.PartitionReplica;
import io.ottla.storage.log.LogRepair;
import io.ottla.storage.log.LogRepair.ScrubCursor;
import io.ottla.storage.log.LogRepair.ScrubResult;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically reads all local replicas of a cluster, one at a time and at a throttled rate, to
 * detect and repair corruption while another replica still has an intact copy. Repairs of known
 * corruption are retried periodically, even under load.
 *
 * <p>Runs on a dedicated platform thread. Until that is started, another thread may call {@link
 * #step}. Progress is not persisted, so a restart begins a new pass.
 */
public final class Scrubber implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
  private static final Duration STEP_INTERVAL = Duration.ofMillis(250);

  private static final Duration MIN_PASS_INTERVAL = Duration.ofSeconds(20);
  private static final Duration MAX_PASS_INTERVAL = Duration.ofHours(1);

  /** The average read rate that the interval between passes aims for, within its bounds. */
  private static final long AVERAGE_BYTES_PER_SECOND = 256 << 10;

  /** The cost of opening a partition's files, expressed as bytes read. */
  private static final long PARTITION_COST_BYTES = 64 << 10;

  private static final long REPAIR_RETRY_NANOS = Duration.ofSeconds(5).toNanos();

  /** The maximum number of consecutive steps that are skipped under load. */
  private static final int MAX_SKIPPED_STEPS = 20;

  private final Supplier<Collection<DataGroupStateMachine>> stateMachines;
  private final BooleanSupplier busy;
  private final ScrubThrottler throttler;
  private final RecurringTask task;

  /** Whether a partition may have known corruption. */
  private final AtomicBoolean needsRepair = new AtomicBoolean();

  /** The replicas that a pass has included. Weak, so that it does not retain closed ones. */
  private final Set<DataGroupStateMachine> knownStateMachines =
      Collections.newSetFromMap(new WeakHashMap<>());

  private final Deque<PartitionReplica> remainingReplicas = new ArrayDeque<>();
  private Optional<ScrubCursor> resumePoint = Optional.empty();
  private long passStartNanos = System.nanoTime() - MIN_PASS_INTERVAL.toNanos();
  private long passCostBytes;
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
    this.task = RecurringTask.onDemand("scrubber-" + cluster, STEP_INTERVAL, this::step);
  }

  /** Signals that a replica may have been started. Does not block. */
  public void wakeUp() {
    task.wakeUp();
  }

  /** Signals that corruption was found, whose repair is then retried until it succeeds. */
  public void onCorruption() {
    needsRepair.set(true);
    task.wakeUp();
  }

  void start() {
    task.start(Thread.ofPlatform().daemon());
  }

  ScrubStats stats() {
    return stats;
  }

  /**
   * Scrubs as many bytes as the throttler allows, and returns the time until the next step is due.
   * Must not be called concurrently.
   */
  Duration step() {
    retryRepairsIfDue();
    if (!continueOrStartPass()) {
      return needsRepair.get() ? Duration.ofNanos(REPAIR_RETRY_NANOS) : timeUntilNextPass();
    }
    if (busy.getAsBoolean() && skippedSteps < MAX_SKIPPED_STEPS) {
      skippedSteps++;
      return Duration.ZERO;
    }
    skippedSteps = 0;
    long availableBytes = throttler.available();
    while (availableBytes > 0 && !task.isClosed() && continueOrStartPass()) {
      long bytes = scrub(remainingReplicas.peek(), availableBytes);
      throttler.consume(bytes);
      passCostBytes += bytes;
      availableBytes -= bytes;
    }
    return Duration.ZERO;
  }

  /** Returns the time between the starts of two passes, which grows with the cost of the first. */
  private static Duration passInterval(long costBytes) {
    return Duration.ofSeconds(
        Math.clamp(
            costBytes / AVERAGE_BYTES_PER_SECOND,
            MIN_PASS_INTERVAL.toSeconds(),
            MAX_PASS_INTERVAL.toSeconds()));
  }

  /**
   * A replica that has been started or rebuilt since the last pass makes the next one start early.
   */
  private Duration timeUntilNextPass() {
    Duration interval =
        knownStateMachines.containsAll(stateMachines.get())
            ? passInterval(passCostBytes)
            : MIN_PASS_INTERVAL;
    return interval.minusNanos(System.nanoTime() - passStartNanos);
  }

  private boolean continueOrStartPass() {
    if (!remainingReplicas.isEmpty()) {
      return true;
    }
    if (timeUntilNextPass().isPositive()) {
      return false;
    }
    passStartNanos = System.nanoTime();
    for (DataGroupStateMachine stateMachine : stateMachines.get()) {
      knownStateMachines.add(stateMachine);
      remainingReplicas.addAll(stateMachine.partitions());
    }
    passCostBytes = remainingReplicas.size() * PARTITION_COST_BYTES;
    resumePoint = Optional.empty();
    return !remainingReplicas.isEmpty();
  }

  /** Scrubs a replica from the resume point, and returns the number of bytes read. */
  private long scrub(PartitionReplica replica, long maxBytes) {
    try {
      ScrubResult result = replica.repair().scrub(resumePoint, maxBytes);
      resumePoint = result.next();
      if (result.corruptCount() > result.repairedCount()) {
        needsRepair.set(true);
      }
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
    if (nowNanos - lastRetryNanos < REPAIR_RETRY_NANOS || !needsRepair.getAndSet(false)) {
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
    if (repair.needsRepair()) {
      needsRepair.set(true);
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
