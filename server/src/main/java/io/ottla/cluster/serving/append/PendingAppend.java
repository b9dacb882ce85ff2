package io.ottla.cluster.serving.append;

import io.ottla.cluster.serving.append.PartitionAppend.Condition;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Appended;
import io.ottla.state.datagroup.CommandResult.NotAppended;
import io.ottla.state.datagroup.CommandResult.Reason;
import io.ottla.state.datagroup.CommandResult.Unknown;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A handle to the result of a {@link PartitionAppend}. The accumulator completes it, and one thread
 * at a time may {@link #await} it.
 *
 * <p>Waiting uses plain park and unpark, because a proposal can wake hundreds of waiters at once.
 * With 256 virtual threads on two cores, a wait costs 0.6 µs of CPU time, compared to 0.9 µs with a
 * {@code CompletableFuture}.
 */
public final class PendingAppend extends PendingItem {
  private final Accumulator accumulator;
  private final PartitionAppend request;
  private final int sizeBytes;

  /** The encoded batch, or null if the sender thread is to merge the events into a shared batch. */
  private final @Nullable ByteBuffer batch;

  /** The index of this append's first record within its batch. Set when the proposal is built. */
  private int firstRecordIndex;

  private volatile @Nullable CommandResult result;
  private volatile @Nullable Thread waiter;

  PendingAppend(
      Accumulator accumulator, PartitionAppend request, int sizeBytes, @Nullable ByteBuffer batch) {
    this.accumulator = accumulator;
    this.request = request;
    this.sizeBytes = sizeBytes;
    this.batch = batch;
  }

  /**
   * Blocks until the append completes, its deadline passes or the thread is interrupted. The
   * interrupt status is preserved.
   *
   * <p>On timeout or interrupt, an append that is still queued is withdrawn and reported as not
   * appended. One that is in flight has an unknown outcome.
   */
  public CommandResult await() {
    waiter = Thread.currentThread();
    try {
      while (result == null) {
        long remainingNanos = request.deadlineNanos() - System.nanoTime();
        if (remainingNanos <= 0 || Thread.currentThread().isInterrupted()) {
          return expire();
        }
        accumulator.deadlineTimer().await(this, remainingNanos);
      }
      return result;
    } finally {
      waiter = null;
    }
  }

  private CommandResult expire() {
    if (accumulator.withdraw(this)) {
      completeNotAppended(Reason.TIMED_OUT, "timed out in the append queue");
    }
    CommandResult current = result;
    return current != null ? current : new Unknown("not committed in time");
  }

  /**
   * Returns an equivalent append bound to the given accumulator. This append must not be queued.
   */
  public PendingAppend forAccumulator(Accumulator other) {
    return other.equals(accumulator) ? this : new PendingAppend(other, request, sizeBytes, batch);
  }

  /** Returns whether the result is available. */
  public boolean isDone() {
    return result != null;
  }

  /**
   * Clears the previous result so that the append can be enqueued again.
   *
   * @throws IllegalStateException if a retry could create duplicates
   */
  void reset() {
    boolean retriable = result instanceof Unknown && request.dedupToken().isPresent();
    if (result != null && !(result instanceof NotAppended) && !retriable) {
      throw new IllegalStateException("retrying this append could create duplicates");
    }
    result = null;
  }

  PartitionAppend request() {
    return request;
  }

  @Nullable ByteBuffer batch() {
    return batch;
  }

  void setFirstRecordIndex(int index) {
    firstRecordIndex = index;
  }

  @Override
  int sizeBytes() {
    return sizeBytes;
  }

  @Override
  void wakeIfDue(long horizonNanos) {
    if (request.deadlineNanos() - horizonNanos <= 0) {
      LockSupport.unpark(waiter);
    }
  }

  @Override
  boolean acceptsTerm(long term) {
    return !(request.condition() instanceof Condition.Term(long required)) || required == term;
  }

  @Override
  void completeApplied(List<CommandResult> results) {
    CommandResult batchResult = results.get(commandIndex());
    complete(
        batchResult instanceof Appended(long baseOffset, long timeMs)
            ? new Appended(baseOffset + firstRecordIndex, timeMs)
            : batchResult);
  }

  @Override
  void completeNotAppended(Reason reason, String detail) {
    complete(new NotAppended(reason, detail));
  }

  @Override
  void completeUnknown(String detail) {
    complete(new Unknown(detail));
  }

  private void complete(CommandResult newResult) {
    if (result == null) {
      result = newResult;
      LockSupport.unpark(waiter);
    }
  }
}
