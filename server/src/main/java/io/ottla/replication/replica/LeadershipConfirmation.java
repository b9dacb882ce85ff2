package io.ottla.replication.replica;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;

/**
 * Confirms that a replica was still the leader at a given time, like the heartbeat exchange for
 * read-only requests in section 8 of the Raft paper. This is needed because a partitioned leader
 * keeps its role for a second or two after another leader has been elected.
 *
 * <p>Leadership is confirmed once a majority, including the leader, has responded to requests of
 * this term that were sent after that time. None of those members had voted in a later term when it
 * responded, and every election needs the vote of at least one of them, so no newer leader existed
 * at that time. Only the local monotonic clock is used.
 *
 * <p>Thread-safe. The monitor guards all fields except {@code heartbeatTriggers} and is never held
 * while calling out.
 */
public final class LeadershipConfirmation {
  /** Interval between repeated heartbeats, since one may be lost with its connection. */
  private static final long RETRY_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /** The number of group members, including the leader. */
  private final int memberCount;

  /** One callback per appender, which makes it send a request as soon as none is in flight. */
  private final List<Runnable> heartbeatTriggers = new CopyOnWriteArrayList<>();

  /** For each follower, the send time of the latest request to which it responded. */
  private final Map<Object, Long> lastAckedSendNanos = new HashMap<>();

  private long term = -1;
  private int waiterCount;

  /** The term and the time at which {@link #checkOrRequest} last triggered heartbeats. */
  private long triggeredTerm = -1;

  private long triggeredNanos;

  LeadershipConfirmation(int memberCount) {
    this.memberCount = memberCount;
  }

  /** Registers a callback that makes an appender send a heartbeat immediately. */
  public void addHeartbeatTrigger(Runnable trigger) {
    heartbeatTriggers.add(trigger);
  }

  public void removeHeartbeatTrigger(Runnable trigger) {
    heartbeatTriggers.remove(trigger);
  }

  /**
   * Records a response in which a follower accepted this replica as its leader.
   *
   * @param leaderTerm the term in which the request was sent
   * @param sentNanos a {@link System#nanoTime} reading taken before the request was sent
   */
  public synchronized void recordResponse(Object follower, long leaderTerm, long sentNanos) {
    if (leaderTerm > term) {
      term = leaderTerm;
      lastAckedSendNanos.clear();
    }
    if (leaderTerm == term) {
      lastAckedSendNanos.merge(follower, sentNanos, (a, b) -> a - b > 0 ? a : b);
      if (waiterCount > 0) {
        notifyAll();
      }
    }
  }

  /**
   * Blocks until leadership in the given term is confirmed as of the time of this call.
   *
   * @return false on timeout
   */
  public boolean await(long leaderTerm, Duration timeout) throws InterruptedException {
    return await(leaderTerm, memberCount / 2, timeout);
  }

  /**
   * Blocks until leadership is confirmed without one member, which has lost data. That member
   * cannot respond and may have voted for a newer leader, so every majority that includes it must
   * also include a member that responded.
   *
   * @return false on timeout
   */
  public boolean awaitExcludingLostMember(long leaderTerm, Duration timeout)
      throws InterruptedException {
    return await(leaderTerm, (memberCount - 1) / 2, timeout);
  }

  /**
   * Returns whether leadership in the given term is confirmed as of {@code sinceNanos} or later. If
   * it is not, triggers heartbeats to the followers, unless the responses to recent ones will
   * confirm it. Never blocks.
   *
   * @param nowNanos a {@link System#nanoTime} reading taken before this call
   */
  boolean checkOrRequest(long leaderTerm, long sinceNanos, long nowNanos) {
    synchronized (this) {
      if (memberCount == 1 || isConfirmed(leaderTerm, memberCount / 2, sinceNanos)) {
        return true;
      }
      if (triggeredTerm == leaderTerm
          && triggeredNanos - sinceNanos >= 0
          && nowNanos - triggeredNanos < RETRY_INTERVAL_NANOS) {
        return false;
      }
      triggeredTerm = leaderTerm;
      triggeredNanos = nowNanos;
    }
    heartbeatTriggers.forEach(Runnable::run);
    return false;
  }

  /**
   * Waits up to one retry interval for responses to the heartbeats triggered by {@link
   * #checkOrRequest}.
   */
  void awaitResponses(long leaderTerm, long sinceNanos) throws InterruptedException {
    var _ = awaitOnce(leaderTerm, memberCount / 2, sinceNanos, RETRY_INTERVAL_NANOS);
  }

  private boolean await(long leaderTerm, int requiredFollowers, Duration timeout)
      throws InterruptedException {
    if (requiredFollowers == 0) {
      return true;
    }
    long startNanos = System.nanoTime();
    long remainingNanos = timeout.toNanos();
    boolean confirmed = false;
    while (!confirmed && remainingNanos > 0) {
      heartbeatTriggers.forEach(Runnable::run);
      confirmed =
          awaitOnce(
              leaderTerm,
              requiredFollowers,
              startNanos,
              Math.min(remainingNanos, RETRY_INTERVAL_NANOS));
      remainingNanos = timeout.toNanos() - (System.nanoTime() - startNanos);
    }
    return confirmed;
  }

  private synchronized boolean awaitOnce(
      long leaderTerm, int requiredFollowers, long sinceNanos, long timeoutNanos)
      throws InterruptedException {
    long startNanos = System.nanoTime();
    waiterCount++;
    try {
      long remainingNanos = timeoutNanos;
      while (!isConfirmed(leaderTerm, requiredFollowers, sinceNanos) && remainingNanos > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
        remainingNanos = timeoutNanos - (System.nanoTime() - startNanos);
      }
      return isConfirmed(leaderTerm, requiredFollowers, sinceNanos);
    } finally {
      waiterCount--;
    }
  }

  private boolean isConfirmed(long leaderTerm, int requiredFollowers, long sinceNanos) {
    int count = 0;
    for (long sentNanos : lastAckedSendNanos.values()) {
      if (sentNanos - sinceNanos >= 0) {
        count++;
      }
    }
    return term == leaderTerm && count >= requiredFollowers;
  }
}
