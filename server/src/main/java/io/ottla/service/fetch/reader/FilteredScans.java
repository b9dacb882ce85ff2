package io.ottla.service.fetch.reader;

import io.ottla.cluster.api.KeyIndex;
import io.ottla.content.filter.Filter.Verdict;
import io.ottla.content.filter.ReadFilter;
import io.ottla.platform.memory.FairPermits;
import io.ottla.platform.memory.HeldBatches;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.security.authorization.EndUserPermits;
import io.ottla.security.authorization.Permissions;
import io.ottla.storage.record.DecompressionBusyException;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/** The limits and counters that all filtered reads of a server share. Thread-safe. */
public final class FilteredScans {
  /** The default of {@link #timeLimit}. */
  public static final Duration DEFAULT_TIME_LIMIT = Duration.ofSeconds(1);

  /** Allows 4,000 passes without a match per second. */
  private static final long EMPTY_PASS_INTERVAL_NANOS = Duration.ofMillis(1).toNanos() / 4;

  private static final long MAX_EMPTY_PASS_DELAY_NANOS = Duration.ofMillis(500).toNanos();

  private final Duration timeLimit;
  private final FairPermits logReadPermits = new FairPermits(HeldBatches.FILTERED_READS.permits());
  private final EndUserPermits endUserPermits = new EndUserPermits();
  private final AtomicLong nextEmptyPassNanos = new AtomicLong(System.nanoTime());
  private final Map<Verdict, LongAdder> evaluations = new EnumMap<>(Verdict.class);

  /** Creates an instance whose scans may run for the given time per response. */
  public FilteredScans(Duration timeLimit) {
    this.timeLimit = timeLimit;
    for (Verdict verdict : Verdict.values()) {
      evaluations.put(verdict, new LongAdder());
    }
  }

  /**
   * Starts the scan for one response.
   *
   * @param index lets the scan skip offsets if the filter fixes the key
   * @param topicNames returns the name of each topic that is read
   * @param permissions identify an end user, whose scans run one at a time
   * @param quota is charged for the events that do not match, as if they had been sent
   */
  public FilteredScan start(
      ReadFilter filter,
      KeyIndex index,
      Function<UUID, String> topicNames,
      Permissions permissions,
      QuotaTracker quota) {
    return new FilteredScan(
        this, filter, index, topicNames, endUserPermits.forRequest(permissions), quota);
  }

  /**
   * Runs a read that holds batches while it evaluates a scan's filter. Blocks for the permits, and
   * repeats the read as {@link DecompressionBusyException#retry} does.
   */
  public <T> T run(FilteredScan scan, UUID topicId, DecompressionBusyException.Read<T> read)
      throws IOException {
    scan.resume(topicId);
    try {
      return DecompressionBusyException.retry(() -> {
        try (var _ = logReadPermits.acquire()) {
          return read.run();
        } finally {
          scan.throttle().release();
        }
      });
    } finally {
      scan.pause();
    }
  }

  /** Returns how long a filtered read or a search may scan for one response. */
  public Duration timeLimit() {
    return timeLimit;
  }

  /** Returns the number of evaluations with the given verdict since the server started. */
  public long evaluations(Verdict verdict) {
    return evaluations.get(verdict).sum();
  }

  void record(Verdict verdict) {
    evaluations.get(verdict).increment();
  }

  FairPermits logReadPermits() {
    return logReadPermits;
  }

  /**
   * Rate-limits readers that were woken only for events that do not match. A wakeup costs much more
   * than an evaluation, so when there are many such readers, each evaluates more events per wakeup.
   */
  void delayEmptyPass() {
    long nowNanos = System.nanoTime();
    long dueNanos =
        nextEmptyPassNanos.getAndUpdate(next ->
            nowNanos
                + Math.clamp(next - nowNanos, 0, MAX_EMPTY_PASS_DELAY_NANOS)
                + EMPTY_PASS_INTERVAL_NANOS);
    LockSupport.parkNanos(dueNanos - nowNanos);
  }
}
