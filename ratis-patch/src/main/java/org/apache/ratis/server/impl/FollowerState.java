package org.apache.ratis.server.impl;

import io.ottla.ratis.ElectionPolicy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.server.leader.LeaderState.StepDownReason;
import org.apache.ratis.server.util.ServerStringUtils;
import org.apache.ratis.util.Daemon;
import org.apache.ratis.util.TimeDuration;
import org.apache.ratis.util.Timestamp;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The election timer of a follower. Thread-safe. It differs from the Ratis class of this name in
 * two ways:
 *
 * <ul>
 *   <li>The follower becomes a candidate only if the transport's {@link ElectionPolicy} agrees.
 *   <li>The short timeout of the first election applies only to this timer. Ratis also limits each
 *       round of that election to it, and retries for as long as the votes take longer.
 * </ul>
 */
class FollowerState extends Daemon {
  static final Logger LOG = LoggerFactory.getLogger(FollowerState.class);

  private final RaftServerImpl server;
  private final Object reason;
  private final Timestamp creationTime = Timestamp.currentTime();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final AtomicInteger outstandingOperations = new AtomicInteger();
  private volatile Timestamp lastRpcTime = creationTime;
  private volatile boolean isRunning = true;

  /** The events that reset the timer. It does not expire between a start and its completion. */
  enum UpdateType {
    APPEND_START(1),
    APPEND_COMPLETE(-1),
    INSTALL_SNAPSHOT_START(1),
    INSTALL_SNAPSHOT_COMPLETE(-1),
    INSTALL_SNAPSHOT_NOTIFICATION(0),
    REQUEST_VOTE(0);

    private final int outstandingDelta;

    UpdateType(int outstandingDelta) {
      this.outstandingDelta = outstandingDelta;
    }
  }

  FollowerState(RaftServerImpl server, Object reason) {
    super(
        newBuilder()
            .setName(
                ServerStringUtils.generateUnifiedName(server.getMemberId(), FollowerState.class))
            .setThreadGroup(server.getThreadGroup()));
    this.server = server;
    this.reason = reason;
  }

  void updateLastRpcTime(UpdateType type) {
    lastRpcTime = Timestamp.currentTime();
    outstandingOperations.addAndGet(type.outstandingDelta);
  }

  Timestamp getLastRpcTime() {
    return lastRpcTime;
  }

  int getOutstandingOp() {
    return outstandingOperations.get();
  }

  boolean isCurrentLeaderValid() {
    return lastRpcTime.elapsedTime().compareTo(server.properties().minRpcTimeout()) < 0;
  }

  CompletableFuture<Void> stopRunning() {
    isRunning = false;
    interrupt();
    return stopped;
  }

  boolean lostMajorityHeartbeatsRecently() {
    return StepDownReason.LOST_MAJORITY_HEARTBEATS.equals(reason)
        && creationTime.elapsedTime().compareTo(server.getLeaderStepDownWaitTime()) < 0;
  }

  @Override
  public void run() {
    try {
      while (shouldRun()) {
        awaitTimeout();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      stopped.complete(null);
    }
  }

  private boolean shouldRun() {
    return isRunning && (server.getInfo().isFollower() || server.getInfo().isListener());
  }

  /** Sleeps for one election timeout, and then starts an election if one is due. */
  private void awaitTimeout() throws InterruptedException {
    TimeDuration timeout = server.getRandomElectionTimeout();
    TimeDuration extraSleep = timeout.sleep();
    TimeDuration threshold = server.getSleepDeviationThreshold();
    if (extraSleep.compareTo(threshold) > 0) {
      LOG.warn(
          "Unexpected long sleep: sleep {} but took extra {} (> threshold = {})",
          timeout,
          extraSleep,
          threshold);
    } else if (shouldRun()) {
      try {
        startElectionIfDue(timeout);
      } catch (RuntimeException e) {
        LOG.warn("{} caught an exception", this, e);
      }
    }
  }

  private void startElectionIfDue(TimeDuration timeout) {
    synchronized (server) {
      if (hasExpired(timeout) && isAllowedByPolicy()) {
        LOG.info("{}: change to CANDIDATE, electionTimeout:{}", this, timeout);
        server.getLeaderElectionMetrics().onLeaderElectionTimeout();
        server.setFirstElection("changeToCandidate");
        server.changeToCandidate(false); // Stops this timer.
      }
    }
  }

  private boolean hasExpired(TimeDuration timeout) {
    return outstandingOperations.get() == 0
        && isRunning
        && server.getInfo().isFollower()
        && lastRpcTime.elapsedTime().compareTo(timeout) >= 0
        && !lostMajorityHeartbeatsRecently()
        && server.isRunning();
  }

  private boolean isAllowedByPolicy() {
    return !(server.getServerRpc() instanceof ElectionPolicy policy)
        || policy.mayStartElection(server.getMemberId().getGroupId());
  }

  @Override
  public String toString() {
    return getName();
  }
}
