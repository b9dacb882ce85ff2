package io.ottla.cluster.append;

import io.ottla.state.partition.CommandResult.Reason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * What waits in an accumulator for a round, in the order in which it came. Thread-safe.
 *
 * <h2>Always true</h2>
 *
 * An item is queued, or in the current round, or neither. Items leave in the order in which they
 * were added, and only queued ones can be withdrawn.
 *
 * <h2>Limits</h2>
 *
 * Items beyond {@link AccumulatorLimits#maxQueuedBytes} are refused, or wait for room in front of
 * the queue ({@link #addInTurn}). Those that wait leave a quarter of the room to the others, who
 * would otherwise always be refused.
 *
 * <h2>Threads</h2>
 *
 * The lock guards all fields. No item is settled and no batch built under it.
 */
final class AppendQueue {
  private static final int NEVER = Integer.MAX_VALUE;

  private final AccumulatorLimits limits;

  /** Wakes the thread that takes the rounds. */
  private final Runnable wakeTaker;

  private final Object lock = new Object();
  private final ArrayDeque<PendingItem> queue = new ArrayDeque<>();

  /** The items whose callers wait for room, the first one first. */
  private final ArrayDeque<PendingItem> inLine = new ArrayDeque<>();

  private long queuedBytes;

  /** The items of the current round, settled or not; empty while there is none. */
  private List<PendingItem> inRound = List.of();

  private int wakeAtCount = NEVER;
  private boolean closed;

  AppendQueue(AccumulatorLimits limits, Runnable wakeTaker) {
    this.limits = limits;
    this.wakeTaker = wakeTaker;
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

  /** Returns all items that are not settled, and perhaps some that are. */
  List<PendingItem> unsettled() {
    synchronized (lock) {
      if (queue.isEmpty()) {
        return inRound;
      }
      List<PendingItem> items = new ArrayList<>(inRound);
      items.addAll(queue);
      return items;
    }
  }

  /**
   * Adds items in their order, until one has no room. That one and all behind it are settled as not
   * appended. Never blocks.
   */
  void add(List<? extends PendingItem> items) {
    int admitted = 0;
    boolean wake;
    Reason refusal;
    synchronized (lock) {
      while (!closed && admitted < items.size() && fits(items.get(admitted))) {
        append(items.get(admitted++));
      }
      refusal = closed ? Reason.CLOSED : Reason.OVERLOADED;
      wake = isTakerDue();
    }
    if (wake) {
      wakeTaker.run();
    }
    for (int i = admitted; i < items.size(); i++) {
      refuse(items.get(i), refusal);
    }
  }

  /**
   * Adds items in their order, each as soon as there is room. Callers are served in the order in
   * which they came. Items without room until the deadline are settled as not appended.
   *
   * @throws InterruptedException if the thread is interrupted while it waits; the item that it
   *     waits for and those behind it are not added
   */
  void addInTurn(List<? extends PendingItem> items, long deadlineNanos)
      throws InterruptedException {
    int admitted = 0;
    boolean wake;
    synchronized (lock) {
      while (!closed
          && admitted < items.size()
          && inLine.isEmpty()
          && hasRoomToWaitFor(items.get(admitted))) {
        append(items.get(admitted++));
      }
      wake = isTakerDue();
    }
    if (wake) {
      wakeTaker.run();
    }
    for (int i = admitted; i < items.size(); i++) {
      addInTurn(items.get(i), deadlineNanos);
    }
  }

  private void addInTurn(PendingItem item, long deadlineNanos) throws InterruptedException {
    boolean admitted;
    boolean wake;
    Reason refusal;
    synchronized (lock) {
      inLine.add(item);
      try {
        long remainingNanos = deadlineNanos - System.nanoTime();
        while (!closed && !hasTurn(item) && remainingNanos > 0) {
          TimeUnit.NANOSECONDS.timedWait(lock, remainingNanos);
          remainingNanos = deadlineNanos - System.nanoTime();
        }
        admitted = !closed && hasTurn(item);
        if (admitted) {
          append(item);
        }
      } finally {
        inLine.remove(item);
        roomMayHaveGrown();
      }
      refusal = closed ? Reason.CLOSED : Reason.OVERLOADED;
      wake = isTakerDue();
    }
    if (wake) {
      wakeTaker.run();
    }
    if (!admitted) {
      refuse(item, refusal);
    }
  }

  private static void refuse(PendingItem item, Reason reason) {
    item.notAppended(
        reason, reason == Reason.CLOSED ? Accumulator.CLOSING : "too much waits to be appended");
  }

  private boolean hasTurn(PendingItem item) {
    return inLine.peek() == item && hasRoomToWaitFor(item);
  }

  private boolean hasRoomToWaitFor(PendingItem item) {
    return queue.isEmpty() || queuedBytes + item.sizeBytes() <= limits.maxQueuedBytes() / 4 * 3;
  }

  private boolean fits(PendingItem item) {
    return queuedBytes + item.sizeBytes() <= limits.maxQueuedBytes();
  }

  private void append(PendingItem item) {
    queue.add(item);
    queuedBytes += item.sizeBytes();
  }

  /** Has the first in line look again. */
  private void roomMayHaveGrown() {
    if (!inLine.isEmpty()) {
      lock.notifyAll();
    }
  }

  /** Returns whether the taker must be woken now, which is then true only once. */
  private boolean isTakerDue() {
    boolean due = wakeAtCount != NEVER && isEnough(wakeAtCount);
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
        roomMayHaveGrown();
      }
      return found;
    }
  }

  /**
   * Waits until this many items are queued, or a full round, or the queue is closed, or the time is
   * over. Only one thread may wait so.
   */
  void await(int count, long maxNanos) {
    synchronized (lock) {
      if (isEnough(count)) {
        return;
      }
      wakeAtCount = count;
    }
    long startNanos = System.nanoTime();
    while (true) {
      long remainingNanos = maxNanos - (System.nanoTime() - startNanos);
      if (remainingNanos > 0) {
        LockSupport.parkNanos(this, remainingNanos);
      }
      synchronized (lock) {
        if (isEnough(count) || remainingNanos <= 0) {
          wakeAtCount = NEVER;
          return;
        }
        wakeAtCount = count;
      }
    }
  }

  private boolean isEnough(int count) {
    return closed || queue.size() >= count || queuedBytes >= limits.fullRoundBytes();
  }

  /** Takes the oldest items, up to a full round but at least one if there is any. */
  List<PendingItem> take() {
    List<PendingItem> round = new ArrayList<>();
    int roundBytes = 0;
    synchronized (lock) {
      while (!queue.isEmpty()) {
        int sizeBytes = queue.peek().sizeBytes();
        if (!round.isEmpty() && roundBytes + sizeBytes > limits.fullRoundBytes()) {
          break;
        }
        round.add(queue.poll());
        roundBytes += sizeBytes;
        queuedBytes -= sizeBytes;
      }
      inRound = round;
      roomMayHaveGrown();
    }
    return round;
  }

  /** Forgets the items of the current round, which are settled. */
  void roundDone() {
    synchronized (lock) {
      inRound = List.of();
    }
  }

  /** Refuses all queued and all later items. */
  void close() {
    List<PendingItem> left;
    synchronized (lock) {
      closed = true;
      left = new ArrayList<>(queue);
      queue.clear();
      queuedBytes = 0;
      roomMayHaveGrown();
    }
    left.forEach(item -> refuse(item, Reason.CLOSED));
    wakeTaker.run();
  }
}
