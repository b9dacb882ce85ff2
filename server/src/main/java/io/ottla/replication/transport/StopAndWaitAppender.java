package io.ottla.replication.transport;

import io.ottla.replication.replica.GroupReplica;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.rpc.CallId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a leader's entries to one follower, with one request in flight. Entries that gather
 * meanwhile go together in the next request. Thread-safe.
 *
 * <p>Always true: a reply counts only for the request that it answers, and only while its link is
 * open. A request without a reply is sent again over a new link. {@link HeartbeatSender} go beside
 * the entries to followers on other machines.
 *
 * <h2>Threads</h2>
 *
 * If the follower is in this process, the thread that submitted an entry hands it to the follower's
 * journal itself. The thread that forced the entry there handles the reply. Compared with Ratis'
 * own appender, this saves six thread switches a round.
 *
 * <p>A thread of the appender's own sends heartbeats and retries, and sleeps otherwise. It takes
 * over where the caller holds the division's lock, since calling another server under that lock
 * could dead-lock. This thread is never interrupted, because it may be inside the follower's file
 * I/O.
 *
 * <p>A follower whose next entry is purged here is not sent a snapshot, but is told to rebuild.
 * Meanwhile, the follower gets heartbeats, and its replies count for the leader's majority.
 */
final class StopAndWaitAppender extends EntryAppender {
  private static final Logger LOG = LoggerFactory.getLogger(StopAndWaitAppender.class);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long MAX_WAIT_MS = 250;
  private static final long IN_FLIGHT_CHECK_MS = 50;
  private static final long IN_STEP_ENTRIES = 16;

  private final LinkRpc own;
  private final RaftGroupId group;
  private final AtomicReference<@Nullable Sending> inFlight = new AtomicReference<>();
  private volatile boolean heartbeatWanted;
  private volatile boolean stopped;
  private volatile @Nullable Thread thread;
  private volatile long retryAtNanos = System.nanoTime();

  /**
   * The replica whose own claim about its next entry was tried. Written by the thread that handles
   * a reply.
   */
  private volatile @Nullable ReplicaLink believed;

  /** The last entry that the follower has forced, as it said itself in this reign; -1 at first. */
  private volatile long forcedThere = RaftLog.INVALID_LOG_INDEX;

  /** The link that was used last; null at first. Written by the thread that builds a request. */
  private volatile @Nullable ReplicaLink link;

  /** The index of the entry with which the leader begins its term. */
  private final long firstOfReign;

  private volatile boolean hasCommitted;
  private final Runnable asker = this::prove;
  private final HeartbeatSender notices;
  private final Backlog backlog;

  StopAndWaitAppender(
      LinkRpc own, RaftServer.Division division, LeaderState leaderState, FollowerInfo follower) {
    super(division, leaderState, follower);
    this.own = own;
    this.group = division.getGroup().getGroupId();
    this.firstOfReign = follower.getNextIndex();
    this.notices = new HeartbeatSender(this);
    this.backlog = new Backlog(this);
  }

  /** The request in flight: an {@link AppendAttempt}, or {@link #BUILDING} before there is one. */
  private interface Sending {}

  /** Marks that a thread is building the next request. */
  private static final Sending BUILDING = new Sending() {};

  /** One request. It is settled exactly once, by its reply or because the follower is gone. */
  private static final class AppendAttempt implements Sending {
    final ReplicaLink link;
    final AppendEntriesRequestProto request;

    /** The last entry that the follower had forced before. */
    final long forcedBefore;

    final Timestamp sentAt = Timestamp.currentTime();
    final long sentNanos = System.nanoTime();
    final AtomicBoolean settled = new AtomicBoolean();

    AppendAttempt(ReplicaLink link, AppendEntriesRequestProto request, long forcedBefore) {
      this.link = link;
      this.request = request;
      this.forcedBefore = forcedBefore;
    }
  }

  @Override
  public void start() {
    thread = Thread.ofPlatform().daemon().name(signal.toString()).start(this::run);
    leader().proof().add(asker);
  }

  @Override
  public void run() {
    while (isRunning()) {
      try {
        lookAfterWhatIsInFlight();
        if (skipsHeartbeat()) {
          follower.updateLastRpcResponseTime();
          LockSupport.parkNanos(this, untilIdleHeartbeatNanos());
        } else {
          sendWhatIsDue();
          leaderState.checkHealth(follower);
          LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(waitMs()));
        }
      } catch (Throwable e) {
        LOG.warn("appender failed, goes on: follower={}", follower.getName(), e);
        retryAtNanos = System.nanoTime() + RETRY_NANOS;
        failIfError(leader(), e);
      }
    }
  }

  /**
   * Skips the heartbeat of an idle cluster, if the follower is in this process and has everything.
   * This keeps both ends' timers from running out. It commits nothing, and proves no lead.
   */
  private boolean skipsHeartbeat() {
    return own.network().activity().isIdle()
        && !heartbeatWanted
        && !hasAppendEntries()
        && inFlight.get() == null
        && own.isConnected()
        && link instanceof LocalReplica local
        && local.skipHeartbeat(
            division.getInfo().getCurrentTerm(), getRaftLog().getLastCommittedIndex());
  }

  private GroupReplica leader() {
    return (GroupReplica) division.getStateMachine();
  }

  /**
   * Fails the replica's broker if this is an {@code Error}. The replica may then be between two
   * steps, so only a new start may judge it.
   */
  private void failIfError(GroupReplica replica, Throwable e) {
    if (e instanceof Error) {
      replica.fail("sending entries to " + follower.getName() + " failed", e);
    }
  }

  private void wake() {
    LockSupport.unpark(thread);
  }

  private long waitMs() {
    if (inFlight.get() != null) {
      return IN_FLIGHT_CHECK_MS;
    }
    long retryMs = TimeUnit.NANOSECONDS.toMillis(retryAtNanos - System.nanoTime());
    long dueMs = hasAppendEntries() ? 0 : getHeartbeatWaitTimeMs();
    return Math.clamp(Math.max(retryMs, dueMs), 1, MAX_WAIT_MS);
  }

  /**
   * Checks whether the request in flight can still be answered. A follower that left the network
   * never answers. Nor does a closed replica, because Ratis drops what its journal still had to
   * force.
   *
   * <p>A follower that is present and still forces counts as heard. Slow disks do not cut a leader
   * off, since no other leader would be quicker. The {@code StallMonitor} handles replicas that
   * have stalled for good. A follower on another machine must answer heartbeats to count.
   */
  private void lookAfterWhatIsInFlight() {
    if (!(inFlight.get() instanceof AppendAttempt attempt)) {
      return;
    }
    if (!isReachable(attempt)) {
      settle(attempt, null, new IOException("connection lost"));
    } else if (!attempt.link.isDistant()) {
      follower.updateLastRpcResponseTime();
    } else if (getHeartbeatWaitTimeMs() <= 0) {
      notices.send(attempt.link);
    }
  }

  private boolean isReachable(AppendAttempt attempt) {
    return own.isConnected() && attempt.link.isOpen();
  }

  private void sendWhatIsDue() {
    while (isRunning()
        && shouldSendAppendEntries()
        && System.nanoTime() - retryAtNanos >= 0
        && inFlight.compareAndSet(null, BUILDING)) {
      AppendAttempt attempt;
      try {
        attempt =
            new AppendAttempt(
                link(), newAppendEntriesRequest(CallId.getAndIncrement(), false), forcedThere);
      } catch (Throwable e) {
        retryAtNanos = System.nanoTime() + RETRY_NANOS;
        inFlight.set(null);
        wake();
        LOG.debug("cannot send: follower={}", follower.getName(), e);
        failIfError(leader(), e);
        return;
      }
      inFlight.set(attempt);
      send(attempt);
    }
  }

  private ReplicaLink link() throws IOException {
    ReplicaLink now = link;
    if (now == null || !now.isOpen() || !own.isConnected()) {
      now = own.peer(follower.getId()).link(group);
      link = now;
    }
    return now;
  }

  private void send(AppendAttempt attempt) {
    heartbeatWanted = false;
    follower.updateLastRpcSendTime(attempt.request.getEntriesCount() == 0);
    notices.toldAnyway(attempt.request.getLeaderCommit());
    var _ =
        attempt
            .link
            .append(attempt.request, getRaftLog().getNextIndex() - 1, ReplicaLink.Lane.ENTRIES)
            .whenComplete((reply, failure) -> settle(attempt, reply, failure));
  }

  /** Settles a request by its reply, or by the failure in place of one. */
  private void settle(
      AppendAttempt attempt, @Nullable AppendEntriesReplyProto reply, @Nullable Throwable failure) {
    if (!attempt.settled.compareAndSet(false, true)) {
      return;
    }
    boolean goOn = false;
    try {
      // A broker that has left the network gets no replies. Replies of a closed replica do not
      // count, because a rebuild removes its journal.
      if (failure == null && isReachable(attempt)) {
        goOn = handle(attempt, Objects.requireNonNull(reply));
      } else {
        retryAtNanos = System.nanoTime() + RETRY_NANOS;
        LOG.debug("append failed: follower={}", follower.getName(), failure);
      }
    } catch (RuntimeException e) {
      if (isReignOver(attempt)) {
        LOG.debug("reply came after the reign: follower={}", follower.getName(), e);
      } else {
        LOG.warn("reply not understood: follower={}", follower.getName(), e);
      }
    } catch (Error e) {
      failIfError(leader(), e);
    } finally {
      inFlight.set(null);
    }
    if (goOn && hasAppendEntries() && isInStep()) {
      sendWhatIsDue();
    } else if (!goOn || hasAppendEntries()) {
      wake();
    }
  }

  /**
   * Returns whether the leader's term is over. Ratis refuses to count a reply to a leader that a
   * later term has already replaced.
   */
  private boolean isReignOver(AppendAttempt attempt) {
    return !isRunning() || division.getInfo().getCurrentTerm() > attempt.request.getLeaderTerm();
  }

  /**
   * Handles a reply. Returns whether the follower accepted the request, so that the next one may
   * follow at once.
   */
  private boolean handle(AppendAttempt attempt, AppendEntriesReplyProto reply) {
    follower.updateLastRpcResponseTime();
    follower.updateLastRespondedAppendEntriesSendTime(attempt.sentAt);
    follower.updateCommitIndex(reply.getFollowerCommit());
    boolean success = false;
    switch (reply.getResult()) {
      case SUCCESS -> {
        success = true;
        proven(reply, attempt.sentNanos);
        advance(attempt, reply);
        notices.commitMayHaveMoved(attempt.link);
      }
      case NOT_LEADER -> leaderState.onFollowerTerm(follower, reply.getTerm());
      case INCONSISTENCY -> {
        proven(reply, attempt.sentNanos);
        if (reply.getNextIndex() <= attempt.forcedBefore) {
          rebuildLost(attempt, reply);
        } else {
          follower.setNextIndex(nextAfterInconsistency(attempt, reply));
        }
      }
      default -> LOG.warn("unknown reply: follower={} reply={}", follower.getName(), reply);
    }
    leaderState.onAppendEntriesReply(this, reply);
    return success;
  }

  /** Notes that the follower has accepted this leader after a request was sent. */
  void proven(AppendEntriesReplyProto reply, long sentNanos) {
    leader().proof().answered(follower.getId(), reply.getTerm(), sentNanos);
  }

  /** Sends a request soon, because somebody needs a proof that this leader still leads. */
  private void prove() {
    ReplicaLink now = link;
    if (now != null && now.isDistant() && now.isOpen()) {
      notices.sendAgain(now);
    } else {
      triggerHeartbeat();
    }
  }

  /**
   * Counts what a reply proves. The reply to a heartbeat proves that the follower has the previous
   * entry, but not that this entry is forced there. So it counts only up to the commit index. This
   * cannot commit anything, but it shows when a follower of an idle group has all entries.
   */
  private void advance(AppendAttempt attempt, AppendEntriesReplyProto reply) {
    AppendEntriesRequestProto request = attempt.request;
    long next = reply.getNextIndex();
    long match = next - 1;
    if (request.getEntriesCount() == 0) {
      long previous = Backlog.previousIndex(request);
      if (previous < 0 && backlog.isPurged(follower.getNextIndex())) {
        findOrRebuild(attempt.link, reply);
        return;
      }
      next = previous + 1;
      match = Math.min(previous, getRaftLog().getLastCommittedIndex());
    } else {
      forcedThere = Math.max(forcedThere, match);
    }
    boolean news = follower.updateMatchIndex(match);
    if (next > follower.getNextIndex()) {
      follower.increaseNextIndex(next);
      news = true;
    }
    if (news) {
      leaderState.onFollowerSuccessAppendEntries(follower);
    }
  }

  /**
   * Called when the entry that the follower needs next seems to be purged here. The follower may
   * have been rebuilt meanwhile, so its own claim is tried once. If that does not fit either, the
   * follower must be rebuilt.
   */
  private void findOrRebuild(ReplicaLink link, AppendEntriesReplyProto reply) {
    long next = Math.min(reply.getNextIndex(), getRaftLog().getNextIndex());
    if (!link.equals(believed) && !backlog.isPurged(next)) {
      believed = link;
      follower.setNextIndex(next);
    } else {
      own.network().requestRebuild(follower.getId(), group, null);
      retryAtNanos = System.nanoTime() + RETRY_NANOS;
    }
  }

  /**
   * Called when the follower needs an entry that it had already forced in this reign. In one reign,
   * no entry is cut off, so the follower has lost what it acked. It must not vote like that. It is
   * never just given the entries again, because nobody knows what else it has lost.
   */
  private void rebuildLost(AppendAttempt attempt, AppendEntriesReplyProto reply) {
    LOG.warn(
        "follower has lost what it acked, it is rebuilt: follower={} acked={} needs={}",
        follower.getName(),
        attempt.forcedBefore,
        reply.getNextIndex());
    own.network().requestRebuild(follower.getId(), group, getPrevious(attempt.forcedBefore + 1));
    retryAtNanos = System.nanoTime() + RETRY_NANOS;
  }

  /**
   * Returns the next index to send, by the rule of Ratis' own appender. The index lies behind the
   * entries that match, and the same first entry is never sent again.
   */
  private long nextAfterInconsistency(AppendAttempt attempt, AppendEntriesReplyProto reply) {
    long first =
        attempt.request.getEntriesCount() > 0
            ? attempt.request.getEntries(0).getIndex()
            : RaftLog.INVALID_LOG_INDEX;
    long next = reply.getNextIndex();
    long behindMatch = follower.getMatchIndex() + 1;
    if (behindMatch > next && behindMatch != first) {
      next = behindMatch;
    }
    return next == first && next > RaftLog.LEAST_VALID_LOG_INDEX ? next - 1 : next;
  }

  @Override
  public AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
      throws RaftLogIOException {
    long next = follower.getNextIndex();
    TermIndex previous = getPrevious(next);
    List<LogEntryProto> entries = List.of();
    if (!heartbeat
        && getHeartbeatWaitTimeMs() > 0
        && hasAppendEntries()
        && !backlog.isPurged(next, previous)) {
      entries = backlog.from(next);
    }
    AppendEntriesRequestProto request =
        leaderState.newAppendEntriesRequestProto(follower, entries, previous, callId);
    // A follower may commit only entries that are proven to be the leader's. Without a previous
    // entry, Ratis counts one too many, and the follower would commit another leader's entry.
    long lastProven = Backlog.previousIndex(request) + entries.size();
    return request.getLeaderCommit() > lastProven
        ? request.toBuilder().setLeaderCommit(lastProven).build()
        : request;
  }

  @Override
  public void notifyLogAppender() {
    notices.commitMayHaveMoved(link);
    if (!hasCommitted && getRaftLog().getLastCommittedIndex() >= firstOfReign) {
      // A follower that has just started may take the lead only once it has applied this entry.
      hasCommitted = true;
      triggerHeartbeat();
    }
    if (!Thread.holdsLock(division) && isInStep()) {
      sendWhatIsDue();
    } else if (inFlight.get() == null && hasAppendEntries()) {
      wake();
    }
  }

  /**
   * Returns whether the entries that the follower needs are surely in memory. The appender's own
   * thread serves a follower that is further behind. This may read journal files and fill the
   * follower's queue.
   */
  private boolean isInStep() {
    return getRaftLog().getNextIndex() - follower.getNextIndex() <= IN_STEP_ENTRIES;
  }

  @Override
  public void triggerHeartbeat() {
    heartbeatWanted = true;
    wake();
  }

  @Override
  public boolean shouldSendAppendEntries() {
    return heartbeatWanted || super.shouldSendAppendEntries();
  }

  @Override
  public boolean isRunning() {
    return !stopped
        && division.getInfo().isAlive()
        && division.getInfo().isLeader()
        && getRaftLog().isOpened();
  }

  /** Stops the appender without waiting. A request in flight counts as a late message. */
  @Override
  public CompletableFuture<?> stopAsync() {
    stopped = true;
    leader().proof().remove(asker);
    wake();
    return CompletableFuture.completedFuture(null);
  }
}
