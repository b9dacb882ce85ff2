package io.ottla.cluster.serving.append;

import io.ottla.state.datagroup.CommandResult.Reason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The bounded FIFO queue of items that are waiting for an accumulator's next proposal. Thread-safe.
 *
 * <h2>Invariants</h2>
 *
 * An item is never both queued and in flight. Items are drained in insertion order, and can be
 * withdrawn only while queued. A <em>deferred</em> item causes no proposal until it is flushed, and
 * precedes the other items of the next one.
 *
 * <h2>Limits</h2>
 *
 * The capacity is {@link AccumulatorLimits#maxQueuedBytes}. When the queue is full, {@link #add}
 * rejects items and {@link #addBlocking} blocks. Blocking callers may fill only three quarters of
 * the capacity, so that they do not starve non-blocking callers.
 *
 * <h2>Threads</h2>
 *
 * The lock guards all fields. It is never held while completing an item or building a batch.
 */
final class AppendQueue {
  /** Makes {@link #await} park without a timer, which would wake another thread twice. */
  private static final long NO_TIMEOUT = Long.MAX_VALUE;

  private static final int NEVER = Integer.MAX_VALUE;

  /** Leaves space for the largest append, even if a leader adds more to a forwarded proposal. */
  private static final int MAX_DEFERRED_BYTES = 32 * 1024;

  private final AccumulatorLimits limits;

  /** Unparks the sender thread, which drains this queue. */
  private final Runnable wakeSender;

  private final Object lock = new Object();
  private final ArrayDeque<PendingItem> queue = new ArrayDeque<>();

  /** The items whose callers are blocked waiting for capacity, in arrival order. */
  private final ArrayDeque<PendingItem> blocked = new ArrayDeque<>();

  private long queuedBytes;

  private final List<PendingItem> deferred = new ArrayList<>();
  private int deferredBytes;

  /** Whether {@link #awaitAny} must return even without items. */
  private boolean isWoken;

  /** The items of the current proposal, including completed ones. Empty between proposals. */
  private List<PendingItem> inFlight = List.of();

  private int wakeAtCount = NEVER;
  private boolean closed;

  AppendQueue(AccumulatorLimits limits, Runnable wakeSender) {
    this.limits = limits;
    this.wakeSender = wakeSender;
  }

  int size() {
    synchronized (lock) {
      return queue.size();
    }
  }

  boolean isClosed() {
    synchronized (lock) {
      return closed;
    }
  }

  /** Returns all queued and in-flight items. Some may already have completed. */
  List<PendingItem> incompleteItems() {
    synchronized (lock) {
      if (queue.isEmpty()) {
        return inFlight;
      }
      List<PendingItem> items = new ArrayList<>(inFlight);
      items.addAll(queue);
      return items;
    }
  }

  /**
   * Adds items in order until one does not fit, then rejects that item and all later ones. Never
   * blocks.
   */
  void add(List<? extends PendingItem> items) {
    int admitted = 0;
    boolean wake;
    Reason reason;
    synchronized (lock) {
      while (!closed && admitted < items.size() && fits(items.get(admitted))) {
        append(items.get(admitted++));
      }
      reason = closed ? Reason.CLOSED : Reason.OVERLOADED;
      wake = consumeWakeup();
    }
    if (wake) {
      wakeSender.run();
    }
    for (int i = admitted; i < items.size(); i++) {
      reject(items.get(i), reason);
    }
  }

  /** Adds a deferred item or, if there are too many, an ordinary one. Never blocks. */
  void addDeferred(PendingItem item) {
    synchronized (lock) {
      if (!closed && deferredBytes + item.sizeBytes() <= MAX_DEFERRED_BYTES) {
        deferred.add(item);
        deferredBytes += item.sizeBytes();
        return;
      }
    }
    add(List.of(item));
  }

  /** Turns the deferred items into ordinary ones, at the head of the queue. */
  void flushDeferred() {
    boolean wake;
    synchronized (lock) {
      queuedBytes += deferredBytes;
      removeDeferred().reversed().forEach(queue::addFirst);
      wake = consumeWakeup();
    }
    if (wake) {
      wakeSender.run();
    }
  }

  private List<PendingItem> removeDeferred() {
    List<PendingItem> items = new ArrayList<>(deferred);
    deferred.clear();
    deferredBytes = 0;
    return items;
  }

  /** Makes the current or the next call of {@link #awaitAny} return. */
  void wake() {
    boolean wake;
    synchronized (lock) {
      isWoken = true;
      wake = consumeWakeup();
    }
    if (wake) {
      wakeSender.run();
    }
  }

  /**
   * Adds items in order, blocking until each fits. Callers are admitted in FIFO order. Items that
   * do not fit by the deadline are rejected.
   *
   * @throws InterruptedException if interrupted while blocked; the current item and all later ones
   *     are then not added
   */
  void addBlocking(List<? extends PendingItem> items, long deadlineNanos)
      throws InterruptedException {
    int admitted = 0;
    boolean wake;
    synchronized (lock) {
      while (!closed
          && admitted < items.size()
          && blocked.isEmpty()
          && fitsBlockingLimit(items.get(admitted))) {
        append(items.get(admitted++));
      }
      wake = consumeWakeup();
    }
    if (wake) {
      wakeSender.run();
    }
    for (int i = admitted; i < items.size(); i++) {
      addBlocking(items.get(i), deadlineNanos);
    }
  }

  private void addBlocking(PendingItem item, long deadlineNanos) throws InterruptedException {
    boolean admitted;
    boolean wake;
    Reason reason;
    synchronized (lock) {
      blocked.add(item);
      try {
        long remainingNanos = deadlineNanos - System.nanoTime();
        while (!closed && !canUnblock(item) && remainingNanos > 0) {
          TimeUnit.NANOSECONDS.timedWait(lock, remainingNanos);
          remainingNanos = deadlineNanos - System.nanoTime();
        }
        admitted = !closed && canUnblock(item);
        if (admitted) {
          append(item);
        }
      } finally {
        blocked.remove(item);
        signalBlocked();
      }
      reason = closed ? Reason.CLOSED : Reason.OVERLOADED;
      wake = consumeWakeup();
    }
    if (wake) {
      wakeSender.run();
    }
    if (!admitted) {
      reject(item, reason);
    }
  }

  private static void reject(PendingItem item, Reason reason) {
    item.completeNotAppended(
        reason, reason == Reason.CLOSED ? Accumulator.CLOSING_MESSAGE : "the append queue is full");
  }

  private boolean canUnblock(PendingItem item) {
    return blocked.peek() == item && fitsBlockingLimit(item);
  }

  private boolean fitsBlockingLimit(PendingItem item) {
    return queue.isEmpty() || queuedBytes + item.sizeBytes() <= limits.maxQueuedBytes() / 4 * 3;
  }

  private boolean fits(PendingItem item) {
    return queuedBytes + item.sizeBytes() <= limits.maxQueuedBytes();
  }

  private void append(PendingItem item) {
    queue.add(item);
    queuedBytes += item.sizeBytes();
  }

  /** Wakes blocked callers so that the first one rechecks the capacity. */
  private void signalBlocked() {
    if (!blocked.isEmpty()) {
      lock.notifyAll();
    }
  }

  /** Returns whether the sender must be woken, and if so clears its wakeup request. */
  private boolean consumeWakeup() {
    boolean due = wakeAtCount != NEVER && isReady(wakeAtCount);
    if (due) {
      wakeAtCount = NEVER;
    }
    return due;
  }

  /** Removes an item from the queue; returns false if it is no longer queued. */
  boolean withdraw(PendingItem item) {
    synchronized (lock) {
      boolean found = queue.remove(item);
      if (found) {
        queuedBytes -= item.sizeBytes();
        signalBlocked();
      }
      return found;
    }
  }

  /**
   * Blocks until an item is queued, or the queue is woken or closed. Returns whether one is queued.
   * Only the sender thread may call this.
   */
  boolean awaitAny() {
    await(1, NO_TIMEOUT);
    synchronized (lock) {
      isWoken = false;
      return !queue.isEmpty();
    }
  }

  /**
   * Blocks until {@code count} items or enough bytes for a full proposal are queued, the queue is
   * closed, or the timeout elapses. Only the sender thread may call this.
   */
  void await(int count, long timeoutNanos) {
    synchronized (lock) {
      if (isReady(count)) {
        return;
      }
      wakeAtCount = count;
    }
    long startNanos = System.nanoTime();
    while (true) {
      long remainingNanos = timeoutNanos - (System.nanoTime() - startNanos);
      if (timeoutNanos == NO_TIMEOUT) {
        LockSupport.park(this);
      } else if (remainingNanos > 0) {
        LockSupport.parkNanos(this, remainingNanos);
      }
      synchronized (lock) {
        if (isReady(count) || remainingNanos <= 0) {
          wakeAtCount = NEVER;
          return;
        }
        wakeAtCount = count;
      }
    }
  }

  private boolean isReady(int count) {
    return closed
        || (isWoken && count == 1)
        || queue.size() >= count
        || queuedBytes >= limits.targetProposalBytes();
  }

  /**
   * The items of a proposal.
   *
   * @param deferredCount the number of leading items that were deferred
   */
  record Drained(List<PendingItem> items, int deferredCount) {}

  /** Removes only the deferred items, and marks them in flight. */
  List<PendingItem> drainDeferred() {
    synchronized (lock) {
      inFlight = removeDeferred();
      return inFlight;
    }
  }

  /**
   * Removes the deferred items, and the oldest others up to the target proposal size, and marks
   * them in flight. Returns at least one item unless the queue is empty.
   */
  Drained drain() {
    List<PendingItem> items = new ArrayList<>();
    int proposalBytes = 0;
    synchronized (lock) {
      while (!queue.isEmpty()) {
        int sizeBytes = queue.peek().sizeBytes();
        if (!items.isEmpty() && proposalBytes + sizeBytes > limits.targetProposalBytes()) {
          break;
        }
        items.add(queue.poll());
        proposalBytes += sizeBytes;
        queuedBytes -= sizeBytes;
      }
      int deferredCount = deferred.size();
      items.addAll(0, removeDeferred());
      inFlight = items;
      signalBlocked();
      return new Drained(items, deferredCount);
    }
  }

  /** Clears the in-flight items after all of them have completed. */
  void clearInFlight() {
    synchronized (lock) {
      inFlight = List.of();
    }
  }

  /** Rejects all queued and future items. */
  void close() {
    List<PendingItem> remaining;
    synchronized (lock) {
      closed = true;
      remaining = removeDeferred();
      remaining.addAll(queue);
      queue.clear();
      queuedBytes = 0;
      signalBlocked();
    }
    remaining.forEach(item -> reject(item, Reason.CLOSED));
    wakeSender.run();
  }
}
