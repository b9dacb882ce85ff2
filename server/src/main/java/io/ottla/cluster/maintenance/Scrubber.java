package io.ottla.cluster.maintenance;

import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.storage.log.LogRepair;
import io.ottla.storage.log.LogRepair.ScrubResult;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically reads all local replicas of a cluster, to detect and repair corruption while another
 * replica still has an intact copy. Repairs of known corruption are retried periodically, even
 * under load.
 *
 * <p>It reads at the throttler's rate, and yields to clients. A {@link BrokerScrub} that would not
 * end in time reads more. The progress is saved every minute and on closing, so a restart repeats
 * little more than one segment per broker.
 *
 * <p>Runs on a dedicated platform thread. Until that is started, another thread may call {@link
 * #step}.
 *
 * <p>The rate is 4 MiB/s per process, or more if a pass would take over five days. A step waits for
 * up to 5 s while appends are queued.
 */
public final class Scrubber implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
  private static final Duration STEP_INTERVAL = Duration.ofMillis(250);
  private static final Duration SAVE_INTERVAL = Duration.ofMinutes(1);

  /** Bounds a broker's part of a step, so that repairs and other brokers do not wait long. */
  private static final long MAX_STEP_BYTES = 256 << 20;

  private static final long REPAIR_RETRY_NANOS = Duration.ofSeconds(5).toNanos();

  /** The maximum number of consecutive steps that are skipped under load. */
  private static final int MAX_SKIPPED_STEPS = 20;

  private final LocalBrokers brokers;
  private final InstantSource clock;
  private final ScrubFile file;
  private final BooleanSupplier busy;
  private final ScrubThrottler throttler;
  private final RecurringTask task;

  /** Whether a partition may have known corruption. */
  private final AtomicBoolean needsRepair = new AtomicBoolean();

  /** By broker id. Keeps brokers that are not local, because they may not have been started yet. */
  private final Map<Integer, BrokerScrub> scrubs = new ConcurrentHashMap<>();

  /**
   * The single permit to write the file and {@link #savedProgress}. It is not returned after the
   * last write.
   */
  private final Semaphore savePermit = new Semaphore(1);

  private final AtomicBoolean isClosed = new AtomicBoolean();
  private Map<Integer, ScrubProgress> savedProgress = Map.of();
  private long lastSaveMs;
  private long lastRetryNanos = System.nanoTime() - REPAIR_RETRY_NANOS;
  private int skippedSteps;
  private volatile ScrubStats stats = new ScrubStats(0, 0, 0);

  /**
   * Cumulative counters since the scrubber was created. Immutable.
   *
   * @param bytes the bytes read
   * @param corruptRanges the corrupt ranges found; an unrepaired range is counted again in each
   *     pass
   * @param repairedRanges the ranges repaired
   */
  record ScrubStats(long bytes, long corruptRanges, long repairedRanges) {}

  /** Supplies the replicas to scrub. Thread-safe. */
  @FunctionalInterface
  public interface LocalBrokers {
    /** Returns the state machines by broker id. A broker that is not running has none. */
    Map<Integer, Collection<DataGroupStateMachine>> stateMachines();
  }

  /**
   * Creates a scrubber without starting it.
   *
   * @param busy returns whether client requests are waiting for the disk
   */
  Scrubber(
      String cluster,
      LocalBrokers brokers,
      InstantSource clock,
      ScrubFile file,
      BooleanSupplier busy,
      ScrubThrottler throttler) {
    this.brokers = brokers;
    this.clock = clock;
    this.file = file;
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

  /** Reads the saved progress. Must be called before the first step. */
  void load() {
    file.read().forEach((id, progress) -> scrubs.put(id, new BrokerScrub(progress, clock)));
    lastSaveMs = clock.millis();
  }

  void start() {
    load();
    task.start(Thread.ofPlatform().daemon());
  }

  ScrubStats stats() {
    return stats;
  }

  /**
   * Returns the longest time since a complete pass over a local broker ended. For a broker without
   * one, it counts from when the broker was first seen. Thread-safe.
   */
  Duration age() {
    long nowMs = clock.millis();
    long oldestMs =
        brokers.stateMachines().keySet().stream()
            .map(scrubs::get)
            .filter(Objects::nonNull)
            .mapToLong(scrub -> scrub.progress().completedAtMs())
            .reduce(nowMs, Math::min);
    return Duration.ofMillis(nowMs - oldestMs);
  }

  /**
   * Scrubs as many bytes as are allowed or overdue, and returns the time until the next step is
   * due. Must not be called concurrently.
   */
  Duration step() {
    retryRepairsIfDue();
    boolean yields = busy.getAsBoolean() && skippedSteps < MAX_SKIPPED_STEPS;
    skippedSteps = yields ? skippedSteps + 1 : 0;
    long nowMs = clock.millis();
    long waitMs = SAVE_INTERVAL.toMillis();
    List<Integer> brokerIds = new ArrayList<>(brokers.stateMachines().keySet());
    var firstSeen = new ScrubProgress(nowMs, nowMs, Optional.empty());
    brokerIds.forEach(id -> scrubs.computeIfAbsent(id, _ -> new BrokerScrub(firstSeen, clock)));
    // The throttler's bytes go to the pass that began first.
    brokerIds.sort(Comparator.comparingLong(id -> scrubOf(id).progress().nextPassAtMs()));
    for (int brokerId : brokerIds) {
      waitMs = Math.min(waitMs, continuePass(brokerId, yields));
    }
    if (nowMs - lastSaveMs >= SAVE_INTERVAL.toMillis() && savePermit.tryAcquire()) {
      lastSaveMs = nowMs;
      try {
        save();
      } finally {
        savePermit.release();
      }
    }
    Duration wait = Duration.ofMillis(waitMs);
    return needsRepair.get() && wait.toNanos() > REPAIR_RETRY_NANOS
        ? Duration.ofNanos(REPAIR_RETRY_NANOS)
        : wait;
  }

  private BrokerScrub scrubOf(int brokerId) {
    return Objects.requireNonNull(scrubs.get(brokerId));
  }

  /** Continues a broker's pass, and returns the milliseconds until it has more to do. */
  private long continuePass(int brokerId, boolean yields) {
    BrokerScrub scrub = scrubOf(brokerId);
    long allowedBytes = yields ? 0 : throttler.available();
    long stepBytes = 0;
    while (!task.isClosed()) {
      Map<Integer, Collection<DataGroupStateMachine>> byBroker = brokers.stateMachines();
      Collection<DataGroupStateMachine> groups = byBroker.getOrDefault(brokerId, List.of());
      if (!scrub.prepare(groups, byBroker.size())) {
        return groups.isEmpty() ? Long.MAX_VALUE : scrub.progress().nextPassAtMs() - clock.millis();
      }
      long maxBytes =
          Math.min(
              Math.max(allowedBytes - stepBytes, scrub.overdueBytes()), MAX_STEP_BYTES - stepBytes);
      ScrubResult result = maxBytes > 0 ? scrub.readNext(groups, maxBytes).orElse(null) : null;
      if (result == null) {
        break;
      }
      if (allowedBytes > stepBytes) {
        throttler.consume(result.bytesRead());
      }
      stepBytes += result.bytesRead();
      addToStats(result.bytesRead(), result.corruptCount(), result.repairedCount());
      if (result.corruptCount() > result.repairedCount()) {
        needsRepair.set(true);
      }
      if (scrub.progress().position().isEmpty()) {
        break;
      }
    }
    return 0;
  }

  private void save() {
    Map<Integer, ScrubProgress> progress = new HashMap<>();
    scrubs.forEach((brokerId, scrub) -> progress.put(brokerId, scrub.progress()));
    try {
      if (!progress.isEmpty() && !progress.equals(savedProgress)) {
        file.write(progress);
        savedProgress = progress;
      }
    } catch (IOException e) {
      LOG.warn("cannot save scrub progress: file={} reason={}", file.path(), e.getMessage());
    }
  }

  private void retryRepairsIfDue() {
    long nowNanos = System.nanoTime();
    if (nowNanos - lastRetryNanos < REPAIR_RETRY_NANOS || !needsRepair.getAndSet(false)) {
      return;
    }
    lastRetryNanos = nowNanos;
    brokers.stateMachines().values().stream()
        .flatMap(Collection::stream)
        .flatMap(stateMachine -> stateMachine.logs().stream())
        .forEach(replica -> retryRepair(replica.repair()));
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
            before.bytes() + bytes,
            before.corruptRanges() + corruptRanges,
            before.repairedRanges() + repairedRanges);
  }

  @Override
  public void close() {
    task.close();
    if (!isClosed.getAndSet(true)) {
      savePermit.acquireUninterruptibly();
      save();
    }
  }
}
