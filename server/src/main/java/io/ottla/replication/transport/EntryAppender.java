package io.ottla.replication.transport;

import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.AwaitForSignal;
import org.jspecify.annotations.Nullable;

/** An appender that sends entries and never snapshots, because lost replicas are rebuilt. */
abstract class EntryAppender implements LogAppender {
  final RaftServer.Division division;
  final LeaderState leaderState;
  final FollowerInfo follower;
  final AwaitForSignal signal;

  /** The shortest election time-out as it is configured. A follower may have no longer one. */
  private final long usualTimeoutMs;

  EntryAppender(RaftServer.Division division, LeaderState leaderState, FollowerInfo follower) {
    this.division = division;
    this.leaderState = leaderState;
    this.follower = follower;
    this.signal = new AwaitForSignal(follower.getName() + "-appender");
    this.usualTimeoutMs =
        RaftServerConfigKeys.Rpc.timeoutMin(division.getRaftServer().getProperties())
            .toLong(TimeUnit.MILLISECONDS);
  }

  /**
   * Returns the time until a heartbeat is due: after half a time-out without a reply, and at most
   * four times in a time-out. Heartbeats keep their pace while {@link ElectionTimes} grow.
   */
  @Override
  public long getHeartbeatWaitTimeMs() {
    return Math.max(
        usualTimeoutMs / 2 - follower.getLastRpcResponseTime().elapsedTimeMs(),
        usualTimeoutMs / 4 - follower.getLastHeartbeatSendTime().elapsedTimeMs());
  }

  /**
   * Returns the time until the next heartbeat of an idle cluster: a little less than a time-out.
   * All appenders wake at the same moments, which costs less than one after the other. A late
   * heartbeat does no harm in one process: see {@link ClusterNetwork#requireNoLeader}.
   */
  long untilIdleHeartbeatNanos() {
    long periodNanos = TimeUnit.MILLISECONDS.toNanos(usualTimeoutMs) / 10 * 9;
    return periodNanos - Math.floorMod(System.nanoTime(), periodNanos);
  }

  @Override
  public @Nullable SnapshotInfo shouldInstallSnapshot() {
    return null;
  }

  @Override
  public InstallSnapshotRequestProto newInstallSnapshotNotificationRequest(TermIndex first) {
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
  public FollowerInfo getFollower() {
    return follower;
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
