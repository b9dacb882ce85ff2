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
 * Reads everything that a cluster's replicas hold, slowly, one replica after the other, in endless
 * rounds. It finds and repairs damage on disk while another replica still has the bytes. Known
 * damage is retried regularly, even under load.
 *
 * <p>The scrubber has its own platform thread. Before that thread is started, another one may call
 * {@link #step}. The scrubber's position is only in memory, so a restart begins a new round.
 */
public final class Scrubber implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);
  private static final Duration PAUSE = Duration.ofMillis(250);

  /**
   * The least time between the starts of two rounds, so that small logs are not read all the time.
   */
  private static final long ROUND_NANOS = Duration.ofSeconds(20).toNanos();

  private static final long RETRY_NANOS = Duration.ofSeconds(5).toNanos();

  /** The number of steps that are skipped under load before the next one reads. */
  private static final int STEPS_UNDER_LOAD = 20;

  private final Supplier<Collection<DataGroupStateMachine>> stores;
  private final BooleanSupplier busy;
  private final ScrubThrottler pace;
  private final RecurringTask task;

  /** Idle between two rounds. */
  private final IdleTracker reading = new IdleTracker(PAUSE.multipliedBy(4));

  private final Deque<PartitionReplica> toDo = new ArrayDeque<>();
  private Optional<ScrubCursor> next = Optional.empty();
  private long roundAtNanos = System.nanoTime() - ROUND_NANOS;
  private long retriedAtNanos = System.nanoTime() - RETRY_NANOS;
  private int passedOver;
  private volatile ScrubCounts counts = new ScrubCounts(0, 0, 0, 0);

  /**
   * The totals since the scrubber was created. Immutable.
   *
   * @param rounds the completed rounds over all replicas
   * @param bytes the bytes that were read
   * @param damaged the damaged ranges that were found; a range counts again if it is still damaged
   *     in a later round
   * @param repaired the ranges that were repaired
   */
  record ScrubCounts(long rounds, long bytes, long damaged, long repaired) {}

  /**
   * Creates a scrubber that has not started.
   *
   * @param stores returns the stores of all replicas in this process, including those that do not
   *     lead
   * @param busy returns whether clients are waiting for the disk
   */
  Scrubber(
      String cluster,
      Supplier<Collection<DataGroupStateMachine>> stores,
      BooleanSupplier busy,
      ScrubThrottler pace) {
    this.stores = stores;
    this.busy = busy;
    this.pace = pace;
    this.task = new RecurringTask("scrubber-" + cluster, PAUSE, reading, this::step);
  }

  void start() {
    task.start(Thread.ofPlatform().daemon());
  }

  ScrubCounts counts() {
    return counts;
  }

  /** Reads as much as the pace allows. Called by one thread at a time. */
  void step() {
    retryKnown();
    if (busy.getAsBoolean() && passedOver < STEPS_UNDER_LOAD) {
      passedOver++;
      reading.markActive();
      return;
    }
    passedOver = 0;
    long available = pace.available();
    while (available > 0 && !task.isClosed() && hasMore()) {
      long bytes = scrub(toDo.peek(), available);
      pace.took(bytes);
      available -= bytes;
    }
    if (!toDo.isEmpty()) {
      reading.markActive();
    }
  }

  private boolean hasMore() {
    if (!toDo.isEmpty()) {
      return true;
    }
    long nowNanos = System.nanoTime();
    if (nowNanos - roundAtNanos < ROUND_NANOS) {
      return false;
    }
    roundAtNanos = nowNanos;
    stores.get().forEach(store -> toDo.addAll(store.partitions()));
    next = Optional.empty();
    return !toDo.isEmpty();
  }

  /** Continues with a replica. Returns the number of bytes that were read. */
  private long scrub(PartitionReplica replica, long maxBytes) {
    try {
      ScrubResult scrubbed = replica.repair().scrub(next, maxBytes);
      next = scrubbed.next();
      count(scrubbed.bytesRead(), scrubbed.corruptCount(), scrubbed.repairedCount());
      if (next.isEmpty()) {
        leave();
      }
      return scrubbed.bytesRead();
    } catch (IOException e) {
      // The broker stops, or the partition is dropped or trimmed. The next round tries again.
      LOG.debug("not scrubbed: topic={} partition={}", replica.topicName(), replica.partition(), e);
      leave();
      return 0;
    }
  }

  private void leave() {
    toDo.remove();
    next = Optional.empty();
    if (toDo.isEmpty()) {
      ScrubCounts before = counts;
      counts =
          new ScrubCounts(before.rounds() + 1, before.bytes(), before.damaged(), before.repaired());
    }
  }

  private void retryKnown() {
    long nowNanos = System.nanoTime();
    if (nowNanos - retriedAtNanos < RETRY_NANOS) {
      return;
    }
    retriedAtNanos = nowNanos;
    for (DataGroupStateMachine store : stores.get()) {
      for (PartitionReplica replica : store.partitions()) {
        retry(replica.repair());
      }
    }
  }

  private void retry(LogRepair repair) {
    try {
      if (!repair.knownCorruptRanges().isEmpty() && !task.isClosed()) {
        count(0, 0, repair.retryRepairs());
      }
    } catch (IOException e) {
      LOG.debug("not repaired", e);
    }
  }

  private void count(long bytes, int damaged, int repaired) {
    ScrubCounts before = counts;
    counts =
        new ScrubCounts(
            before.rounds(),
            before.bytes() + bytes,
            before.damaged() + damaged,
            before.repaired() + repaired);
  }

  @Override
  public void close() {
    task.close();
  }
}
