package io.ottla.replication.replica;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * Proves that a leader still led at some moment. A leader that was cut off goes on for a second or
 * two without knowing that another one was elected. Thread-safe; the monitor guards all fields but
 * {@code askers}, and is never held across a call.
 *
 * <p>The proof: a majority, the leader included, has answered requests of this term that were sent
 * after the moment. Whoever answered had voted in no later term until then. Each majority that
 * elects a leader has one of them as a voter. So at the moment, there was no later leader. Only
 * this machine's monotonic clock is used.
 */
public final class LeadershipConfirmation {
  /** A connection may have been lost with the request that was to prove it. */
  private static final long ASK_AGAIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The number of the group's members. */
  private final int members;

  /** Make the leader's appenders send a request now, unless one is on its way. */
  private final List<Runnable> askers = new CopyOnWriteArrayList<>();

  /** When the newest request was sent that each follower has answered, by follower. */
  private final Map<Object, Long> answered = new HashMap<>();

  private long term = -1;
  private int waiting;

  /**
   * @param members the number of the group's members, the leader included
   */
  LeadershipConfirmation(int members) {
    this.members = members;
  }

  /** Adds what makes an appender send a request at once. */
  public void add(Runnable asker) {
    askers.add(asker);
  }

  public void remove(Runnable asker) {
    askers.remove(asker);
  }

  /**
   * Called when a follower has accepted the sender of a request as its leader.
   *
   * @param ofTerm the term in which the request was sent
   * @param sentNanos a time before it was sent, by {@link System#nanoTime}
   */
  public synchronized void answered(Object follower, long ofTerm, long sentNanos) {
    if (ofTerm > term) {
      term = ofTerm;
      answered.clear();
    }
    if (ofTerm == term) {
      answered.merge(follower, sentNanos, (one, other) -> one - other > 0 ? one : other);
      if (waiting > 0) {
        notifyAll();
      }
    }
  }

  /**
   * Waits until it is proven that the leader of this term led at the time of this call.
   *
   * @return false if that could not be proven in time
   */
  boolean await(long ofTerm, Duration longest) throws InterruptedException {
    return await(ofTerm, members / 2, longest);
  }

  /**
   * Waits for the same proof while another member is lost. The lost one cannot answer, and may have
   * voted for a later leader. So each majority with it must include one of those that answer.
   *
   * @return false if that could not be proven in time
   */
  public boolean awaitWithoutLost(long ofTerm, Duration longest) throws InterruptedException {
    return await(ofTerm, (members - 1) / 2, longest);
  }

  /**
   * Returns whether it is proven that the leader of this term led at that time or later. If not,
   * the followers are asked. Never waits.
   */
  boolean hasOrAsks(long ofTerm, long sinceNanos) {
    boolean isProven;
    synchronized (this) {
      isProven = members == 1 || isProven(ofTerm, members / 2, sinceNanos);
    }
    if (!isProven) {
      askers.forEach(Runnable::run);
    }
    return isProven;
  }

  /** Waits for the answers to {@link #hasOrAsks}, until it is time to ask again. */
  void awaitAnswers(long ofTerm, long sinceNanos) throws InterruptedException {
    var _ = awaitOnce(ofTerm, members / 2, sinceNanos, ASK_AGAIN_NANOS);
  }

  private boolean await(long ofTerm, int needed, Duration longest) throws InterruptedException {
    if (needed == 0) {
      return true;
    }
    long calledNanos = System.nanoTime();
    long leftNanos = longest.toNanos();
    boolean proven = false;
    while (!proven && leftNanos > 0) {
      askers.forEach(Runnable::run);
      proven = awaitOnce(ofTerm, needed, calledNanos, Math.min(leftNanos, ASK_AGAIN_NANOS));
      leftNanos = longest.toNanos() - (System.nanoTime() - calledNanos);
    }
    return proven;
  }

  private synchronized boolean awaitOnce(long ofTerm, int needed, long sinceNanos, long mostNanos)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    waiting++;
    try {
      long leftNanos = mostNanos;
      while (!isProven(ofTerm, needed, sinceNanos) && leftNanos > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
        leftNanos = mostNanos - (System.nanoTime() - startNanos);
      }
      return isProven(ofTerm, needed, sinceNanos);
    } finally {
      waiting--;
    }
  }

  private boolean isProven(long ofTerm, int needed, long sinceNanos) {
    int count = 0;
    for (long sentNanos : answered.values()) {
      if (sentNanos - sinceNanos >= 0) {
        count++;
      }
    }
    return term == ofTerm && count >= needed;
  }
}
