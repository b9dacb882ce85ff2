package io.ottla.cluster.append;

import io.ottla.cluster.append.PartitionAppend.Condition;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.CommandResult.Appended;
import io.ottla.state.partition.CommandResult.NotAppended;
import io.ottla.state.partition.CommandResult.Reason;
import io.ottla.state.partition.CommandResult.Unknown;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A share that is being appended. One thread at a time may {@link #await} its outcome; the
 * accumulator settles it.
 *
 * <p>The wait uses plain park and unpark, since a round wakes hundreds of waiters at once. With 256
 * virtual threads on two cores, a wait costs 0.6 µs of CPU time. With a {@code CompletableFuture}
 * it costs 0.9 µs.
 */
public final class PendingAppend extends PendingItem {
  private final Accumulator accumulator;
  private final PartitionAppend share;
  private final int sizeBytes;

  /** The batch of a share that came finished or was built alone; otherwise null. */
  private final @Nullable ByteBuffer batch;

  /** The index of the share's first record in its batch; set when the share is packed. */
  private int firstRecord;

  private volatile @Nullable CommandResult outcome;
  private volatile @Nullable Thread waiter;

  PendingAppend(
      Accumulator accumulator, PartitionAppend share, int sizeBytes, @Nullable ByteBuffer batch) {
    this.accumulator = accumulator;
    this.share = share;
    this.sizeBytes = sizeBytes;
    this.batch = batch;
  }

  /**
   * Waits for the outcome, at most until the share's deadline. An interrupt also ends the wait, and
   * the thread stays interrupted. If the share is still queued then, it is withdrawn and certainly
   * not appended.
   */
  public CommandResult await() {
    waiter = Thread.currentThread();
    try {
      while (outcome == null) {
        long remainingNanos = share.deadlineNanos() - System.nanoTime();
        if (remainingNanos <= 0 || Thread.currentThread().isInterrupted()) {
          return expire();
        }
        accumulator.deadlines().await(this, remainingNanos);
      }
      return outcome;
    } finally {
      waiter = null;
    }
  }

  private CommandResult expire() {
    if (accumulator.withdraw(this)) {
      notAppended(Reason.TIMED_OUT, "the time is over and it had not been sent");
    }
    CommandResult known = outcome;
    return known != null ? known : new Unknown("not committed in time");
  }

  /** Returns this share as one of the given accumulator. It must not be queued. */
  public PendingAppend of(Accumulator other) {
    return other.equals(accumulator) ? this : new PendingAppend(other, share, sizeBytes, batch);
  }

  /** Returns whether the outcome is known. */
  public boolean isSettled() {
    return outcome != null;
  }

  /**
   * Clears the earlier outcome, since the share is queued again.
   *
   * @throws IllegalStateException if the share might then be appended twice
   */
  void reset() {
    boolean repeatable = outcome instanceof Unknown && share.claim().isPresent();
    if (outcome != null && !(outcome instanceof NotAppended) && !repeatable) {
      throw new IllegalStateException("a share may be queued again only if that is safe");
    }
    outcome = null;
  }

  PartitionAppend share() {
    return share;
  }

  @Nullable ByteBuffer batch() {
    return batch;
  }

  void firstRecordAt(int index) {
    firstRecord = index;
  }

  @Override
  int sizeBytes() {
    return sizeBytes;
  }

  @Override
  void wakeIfDue(long nanoTime) {
    if (share.deadlineNanos() - nanoTime <= 0) {
      LockSupport.unpark(waiter);
    }
  }

  @Override
  boolean accepts(long term) {
    return !(share.condition() instanceof Condition.Term(long required)) || required == term;
  }

  @Override
  void applied(List<CommandResult> results) {
    CommandResult ofBatch = results.get(commandIndex());
    settle(
        ofBatch instanceof Appended(long baseOffset, long timeMs)
            ? new Appended(baseOffset + firstRecord, timeMs)
            : ofBatch);
  }

  @Override
  void notAppended(Reason reason, String detail) {
    settle(new NotAppended(reason, detail));
  }

  @Override
  void unknown(String detail) {
    settle(new Unknown(detail));
  }

  private void settle(CommandResult settled) {
    if (outcome == null) {
      outcome = settled;
      LockSupport.unpark(waiter);
    }
  }
}
