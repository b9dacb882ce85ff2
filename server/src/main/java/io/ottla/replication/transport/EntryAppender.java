package io.ottla.replication.transport;

import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.Nullable;

/**
 * Base class for a Ratis log appender that sends only entries. Snapshots are never sent, because a
 * replica that would need one is rebuilt instead.
 */
abstract class EntryAppender implements LogAppender {
  final RaftServer.Division division;
  final LeaderState leaderState;
  final FollowerInfo follower;
  final AwaitForSignal signal;

  /** The configured minimum election timeout. The follower may not have extended its own. */
  final long configuredTimeoutMs;

  EntryAppender(RaftServer.Division division, LeaderState leaderState, FollowerInfo follower) {
    this.division = division;
    this.leaderState = leaderState;
    this.follower = follower;
    this.signal = new AwaitForSignal(follower.getName() + "-appender");
    this.configuredTimeoutMs =
        RaftSettings.baseElectionTimeoutMs(division.getRaftServer().getProperties());
  }

  /**
   * Returns the time until the next heartbeat. One is due after half an election timeout without a
   * reply, at most four times per timeout. The rate stays the same when {@link ElectionTimeouts}
   * extends the timeouts.
   */
  @Override
  public long getHeartbeatWaitTimeMs() {
    return Math.max(
        configuredTimeoutMs / 2 - follower.getLastRpcResponseTime().elapsedTimeMs(),
        configuredTimeoutMs / 4 - follower.getLastHeartbeatSendTime().elapsedTimeMs());
  }

  /**
   * Returns the time until the next heartbeat in an idle cluster, where the period is slightly less
   * than the election timeout. Wakeups are aligned across appenders, which is cheaper than waking
   * each separately. A late heartbeat is harmless within one process (see {@link
   * CandidateSelector}).
   */
  long nanosUntilIdleHeartbeat() {
    long periodNanos = TimeUnit.MILLISECONDS.toNanos(configuredTimeoutMs) / 10 * 9;
    return periodNanos - Math.floorMod(System.nanoTime(), periodNanos);
  }

  @Override
  public @Nullable SnapshotInfo shouldInstallSnapshot() {
    return null;
  }

  @Override
  public InstallSnapshotRequestProto newInstallSnapshotNotificationRequest(
      TermIndex firstAvailable) {
    throw new IllegalStateException("snapshots are never sent");
  }

  @Override
  public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
      String requestId, SnapshotInfo snapshot) {
    throw new IllegalStateException("snapshots are never sent");
  }

  @Override
  public RaftServer.Division getServer() {
    return division;
  }

  @Override
  public LeaderState getLeaderState() {
    return leaderState;
  }

  @Override
  public long getCallId() {
    return CallId.get();
  }

  @Override
  public Comparator<Long> getCallIdComparator() {
    return CallId.getComparator();
  }

  @Override
  public AwaitForSignal getEventAwaitForSignal() {
    return signal;
  }
}
