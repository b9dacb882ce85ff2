package io.ottla.service.fetch.reader;

import io.ottla.platform.memory.FairPermits;
import io.ottla.storage.record.StoredRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Uses idle processors to rule out the records that a scan has not reached yet. Helpers work from
 * the end of the list until they meet the scan, or for one time slice. The scan evaluates all other
 * records itself, so its result does not depend on them. For one thread, apart from the helpers.
 */
public final class Lookahead implements AutoCloseable {
  /** Fewer take less time than the start of a thread. */
  static final int RECORDS_PER_HELPER = 256;

  private final List<StoredRecord> records;
  private final Predicate<StoredRecord> cannotMatch;
  private final AtomicIntegerArray ruledOut;

  /** Helpers have taken the records from this index on. */
  private final AtomicInteger takenFrom;

  private final Semaphore finished = new Semaphore(0);
  private volatile int scanIndex;
  private int helperCount;

  Lookahead(List<StoredRecord> records, int from, Predicate<StoredRecord> cannotMatch) {
    this.records = records;
    this.cannotMatch = cannotMatch;
    this.ruledOut = new AtomicIntegerArray(records.size());
    this.takenFrom = new AtomicInteger(records.size());
    this.scanIndex = from;
  }

  /** Starts a helper for each processor that is free. Does not block. */
  void start(Supplier<Optional<FairPermits.Permit>> processors, Duration timeSlice) {
    long deadlineNanos = System.nanoTime() + timeSlice.toNanos();
    int maxHelpers = (records.size() - scanIndex) / RECORDS_PER_HELPER - 1;
    for (; helperCount < maxHelpers; helperCount++) {
      FairPermits.Permit permit = processors.get().orElse(null);
      if (permit == null) {
        return;
      }
      Thread.ofVirtual().name("filter-helper").start(() -> help(permit, deadlineNanos));
    }
  }

  private void help(FairPermits.Permit permit, long deadlineNanos) {
    try (permit) {
      for (int i = takenFrom.decrementAndGet();
          i > scanIndex && System.nanoTime() - deadlineNanos < 0;
          i = takenFrom.decrementAndGet()) {
        ruledOut.setRelease(i, cannotMatch.test(records.get(i)) ? 1 : 0);
      }
    } finally {
      finished.release();
    }
  }

  /** Returns whether the record at the scan's next index is known not to match. */
  boolean hasRuledOut(int index) {
    scanIndex = index;
    return ruledOut.getAcquire(index) == 1;
  }

  /** Stops the helpers and waits for them, so that none retains the records. */
  @Override
  public void close() {
    scanIndex = records.size();
    finished.acquireUninterruptibly(helperCount);
  }
}
