package io.ottla.replication.transport;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The empty requests that a leader sends to a follower on another machine beside its entries. One
 * is in flight at a time. Thread-safe.
 *
 * <p>While entries wait for the follower's disk, heartbeats prove that the follower is there.
 * Without them, the leader would step down, although no other leader would be quicker. When entries
 * are committed and no others follow, a notice tells the follower, so that it can apply them.
 *
 * <p>A reply to a notice proves nothing about entries, so no index that counts for a majority is
 * changed here.
 */
final class HeartbeatSender {
  private static final Logger LOG = LoggerFactory.getLogger(HeartbeatSender.class);

  /** Under load, the next entries bring the news within this time, and no notice is sent. */
  private static final Executor SOON = new ShortDelayScheduler();

  private final StopAndWaitAppender appender;
  private final FollowerInfo follower;
  private final AtomicBoolean underWay = new AtomicBoolean();
  private final AtomicBoolean planned = new AtomicBoolean();

  /** Says whether another one is to follow the one under way. */
  private final AtomicBoolean again = new AtomicBoolean();

  /**
   * The highest commit index that any request has told. If that request is lost, the next heartbeat
   * makes it good.
   */
  private final AtomicLong told = new AtomicLong(RaftLog.INVALID_LOG_INDEX);

  HeartbeatSender(StopAndWaitAppender appender) {
    this.appender = appender;
    this.follower = appender.getFollower();
  }

  /**
   * Called when entries may have been committed, or when the follower has got more of them. Plans a
   * notice if the follower needs one.
   *
   * @param link null if there was none yet
   */
  void commitMayHaveMoved(@Nullable ReplicaLink link) {
    if (link == null || !link.isDistant()) {
      return;
    }
    long news = committedThere();
    if (news > known() && !underWay.get() && planned.compareAndSet(false, true)) {
      SOON.execute(() -> tell(link, news));
    }
  }

  /** The last entry that is committed and that the follower surely has. */
  private long committedThere() {
    return Math.min(appender.getRaftLog().getLastCommittedIndex(), follower.getNextIndex() - 1);
  }

  private long known() {
    return Math.max(told.get(), follower.getCommitIndex());
  }

  /** Called when a request is sent that tells the follower of this commit index. */
  void toldAnyway(long commitIndex) {
    told.accumulateAndGet(commitIndex, Math::max);
  }

  private void tell(ReplicaLink link, long news) {
    planned.set(false);
    if (!appender.isRunning() || !link.isOpen()) {
      return;
    }
    if (news > known()) {
      send(link);
    } else {
      commitMayHaveMoved(link); // what was committed meanwhile was not planned
    }
  }

  /** Sends an empty request now, or as soon as the one under way is answered. */
  void sendAgain(ReplicaLink link) {
    again.set(true);
    sendIfWanted(link);
  }

  /** Called after each wish and after each answer, so one of the two calls always sends. */
  private void sendIfWanted(ReplicaLink link) {
    if (again.get() && underWay.compareAndSet(false, true)) {
      again.set(false);
      sendNow(link);
    }
  }

  /** Sends an empty request, unless one is under way. */
  void send(ReplicaLink link) {
    if (underWay.compareAndSet(false, true)) {
      sendNow(link);
    }
  }

  private void sendNow(ReplicaLink link) {
    try {
      long news = committedThere();
      long sentNanos = System.nanoTime();
      follower.updateLastRpcSendTime(true);
      var _ =
          link.append(
                  appender.newAppendEntriesRequest(CallId.getAndIncrement(), true),
                  appender.getRaftLog().getNextIndex() - 1,
                  ReplicaLink.Lane.BESIDE)
              .whenComplete((reply, failure) -> settle(link, reply, failure, sentNanos));
      toldAnyway(news);
    } catch (Exception e) {
      underWay.set(false);
      LOG.debug("no notice: follower={}", follower.getName(), e);
    }
  }

  private void settle(
      ReplicaLink link,
      AppendEntriesReplyProto reply,
      @Nullable Throwable failure,
      long sentNanos) {
    underWay.set(false);
    if (failure != null || !link.isOpen()) {
      LOG.debug("notice failed: follower={}", follower.getName(), failure);
      return;
    }
    follower.updateLastRpcResponseTime();
    if (reply.getResult() == AppendResult.NOT_LEADER) {
      var _ = appender.getLeaderState().onFollowerTerm(follower, reply.getTerm());
    } else if (reply.getResult() == AppendResult.SUCCESS) {
      appender.proven(reply, sentNanos);
      follower.updateCommitIndex(reply.getFollowerCommit());
      commitMayHaveMoved(link);
    }
    sendIfWanted(link);
  }
}
