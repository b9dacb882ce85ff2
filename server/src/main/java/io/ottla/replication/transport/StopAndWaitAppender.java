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
 * Replicates a leader's entries to one follower, with one request in flight. Entries that
 * accumulate in the meantime are batched into the next request. For a remote follower, a {@link
 * HeartbeatSender} sends heartbeats in parallel, and an idle group enters {@link Quiescence}.
 * Thread-safe.
 *
 * <p>Invariant: a reply applies only to its own request, and only while its link is open. A request
 * that gets no reply is resent over a new link.
 *
 * <p>If the follower's next entry has been purged, the leader requests a rebuild instead of sending
 * a snapshot. The follower continues to receive heartbeats, and its replies count toward the
 * leader's majority.
 *
 * <h2>Threads</h2>
 *
 * For a local follower, the thread that submits an entry passes it directly to the follower's
 * journal, and the thread that fsyncs it there handles the reply. This saves six context switches
 * per proposal compared with the Ratis appender.
 *
 * <p>A dedicated appender thread sends heartbeats and retries. It also takes over when the caller
 * holds the division lock, since calling another server under that lock could deadlock. It is never
 * interrupted, because it may be performing the follower's file I/O.
 */
final class StopAndWaitAppender extends EntryAppender {
  private static final Logger LOG = LoggerFactory.getLogger(StopAndWaitAppender.class);
  private static final long RETRY_BACKOFF_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
  private static final long MAX_WAIT_MS = 250;
  private static final long IN_FLIGHT_CHECK_MS = 50;
  private static final long MAX_INLINE_LAG_ENTRIES = 16;

  private final LinkRpc localEndpoint;
  private final RaftGroupId group;
  private final AtomicReference<@Nullable InFlightRequest> inFlight = new AtomicReference<>();
  private volatile boolean heartbeatRequested;
  private volatile boolean stopped;
  private volatile @Nullable Thread thread;
  private volatile long retryAtNanos = System.nanoTime();

  /**
   * The link on which the follower's next-index hint has already been tried. Written by the thread
   * that handles a reply.
   */
  private volatile @Nullable ReplicaLink hintTriedOnLink;

  /** The last index that the follower has acked as fsynced in this term; initially -1. */
  private volatile long followerDurableIndex = RaftLog.INVALID_LOG_INDEX;

  /** The most recently used link; initially null. Written by the thread that builds a request. */
  private volatile @Nullable ReplicaLink link;

  /** The index of the first entry of the leader's term. */
  private final long firstIndexOfTerm;

  /** The latest period of quiescence, or null. Written by the thread that handles a reply. */
  private volatile @Nullable Quiescence quiescence;

  private volatile boolean lastRequestFailed;
  private volatile boolean hasCommittedInTerm;
  private final Runnable heartbeatTrigger = this::sendConfirmationHeartbeat;
  private final HeartbeatSender heartbeatSender;
  private final Backlog backlog;

  StopAndWaitAppender(
      LinkRpc localEndpoint,
      RaftServer.Division division,
      LeaderState leaderState,
      FollowerInfo follower) {
    super(division, leaderState, follower);
    this.localEndpoint = localEndpoint;
    this.group = division.getGroup().getGroupId();
    this.firstIndexOfTerm = follower.getNextIndex();
    this.heartbeatSender =
        new HeartbeatSender(this, localEndpoint.network().spec(group).orElseThrow());
    this.backlog = new Backlog(this);
  }

  /**
   * The in-flight request: an {@link AppendAttempt}, or {@link #BUILDING} while one is being built.
   */
  private interface InFlightRequest {}

  /** Reserves the in-flight slot while a thread builds the next request. */
  private static final InFlightRequest BUILDING = new InFlightRequest() {};

  /**
   * A single request. Completed exactly once, by its reply or when the follower becomes
   * unreachable.
   */
  private static final class AppendAttempt implements InFlightRequest {
    final ReplicaLink link;
    final AppendEntriesRequestProto request;

    /** The last index that the follower had acked as fsynced when this request was built. */
    final long durableIndexAtSend;

    final Timestamp sentAt = Timestamp.currentTime();
    final long sentNanos = System.nanoTime();
    final AtomicBoolean completed = new AtomicBoolean();

    AppendAttempt(ReplicaLink link, AppendEntriesRequestProto request, long durableIndexAtSend) {
      this.link = link;
      this.request = request;
      this.durableIndexAtSend = durableIndexAtSend;
    }
  }

  @Override
  public void start() {
    thread = Thread.ofPlatform().daemon().name(signal.toString()).start(this::run);
    leader().leadershipConfirmation().addHeartbeatTrigger(heartbeatTrigger);
  }

  @Override
  public void run() {
    while (isRunning()) {
      try {
        checkInFlightRequest();
        if (isQuiescent()) {
          LockSupport.park(this);
        } else if (isIdle()) {
          heartbeatRequested = true;
          sendIfDue();
          LockSupport.parkNanos(this, nanosUntilIdleHeartbeat());
        } else {
          sendIfDue();
          leaderState.checkHealth(follower);
          LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(waitMs()));
        }
      } catch (Throwable e) {
        LOG.warn("appender failed, retrying: follower={}", follower.getName(), e);
        retryAtNanos = System.nanoTime() + RETRY_BACKOFF_NANOS;
        failIfError(leader(), e);
      }
    }
  }

  /**
   * Returns the follower's state, from which Ratis reads the time of the last response. A leader
   * steps down if that is too long ago for a majority. A connected follower in this process is
   * silent only because the process was paused or is short of CPU time, so it counts as having
   * responded now.
   */
  @Override
  public FollowerInfo getFollower() {
    if (isLocalFollowerOverdue()) {
      follower.updateLastRpcResponseTime();
      triggerHeartbeat(); // The update would otherwise postpone it.
    }
    return follower;
  }

  private boolean isLocalFollowerOverdue() {
    if (lastRequestFailed
        || thread == null
        || follower.getLastRpcResponseTime().elapsedTimeMs() < configuredTimeoutMs) {
      return false;
    }
    LinkRpc endpoint = localEndpoint.network().localEndpoint(follower.getId());
    return localEndpoint.isConnected()
        && endpoint != null
        && endpoint.connectedReplica(group).isPresent();
  }

  /** Reads the quiescence last, since waiting for a journal lock may consume a wakeup. */
  private boolean isQuiescent() {
    Quiescence current = quiescence;
    return current != null && !hasAppendEntries() && !heartbeatRequested && current.isActive();
  }

  /** Called while the request is still in flight, so that the next request ends the quiescence. */
  private void maybeQuiesce(AppendAttempt attempt, AppendEntriesReplyProto reply) {
    if (attempt.request.getEntriesCount() == 0
        && attempt.link.isRemote()
        && Quiescence.mayBeginAfter(attempt.request, reply, getRaftLog().getNextIndex() - 1)) {
      Quiescence next = new Quiescence(this, attempt.request);
      quiescence = attempt.link.tryQuiesce(next) ? next : null;
    }
  }

  private void endQuiescence() {
    Quiescence current = quiescence;
    if (current != null && current.end()) {
      wakeUp();
    }
  }

  boolean isConnectedLeader() {
    return isRunning() && localEndpoint.isConnected();
  }

  /** Returns whether the cluster is idle and the follower is local and has all entries. */
  private boolean isIdle() {
    return localEndpoint.network().idleTracker().isIdle()
        && !heartbeatRequested
        && !hasAppendEntries()
        && inFlight.get() == null
        && localEndpoint.isConnected()
        && link instanceof LocalReplica local
        && local.isOpen();
  }

  private GroupReplica leader() {
    return (GroupReplica) division.getStateMachine();
  }

  /**
   * Fails the replica's broker on an {@code Error}, which may have left the replica inconsistent.
   * It cannot be trusted until a restart has validated it.
   */
  private void failIfError(GroupReplica replica, Throwable e) {
    if (e instanceof Error) {
      replica.fail("failed to send entries to " + follower.getName(), e);
    }
  }

  private void wakeUp() {
    LockSupport.unpark(thread);
  }

  private long waitMs() {
    if (inFlight.get() instanceof AppendAttempt attempt
        && attempt.link.isRemote()
        && !heartbeatRequested) {
      // A remote request always completes, so only the next heartbeat needs this thread.
      return Math.clamp(getHeartbeatWaitTimeMs(), IN_FLIGHT_CHECK_MS, MAX_WAIT_MS);
    }
    if (inFlight.get() != null) {
      return IN_FLIGHT_CHECK_MS;
    }
    long retryMs = TimeUnit.NANOSECONDS.toMillis(retryAtNanos - System.nanoTime());
    long dueMs = hasAppendEntries() ? 0 : getHeartbeatWaitTimeMs();
    return Math.clamp(Math.max(retryMs, dueMs), 1, MAX_WAIT_MS);
  }

  /**
   * Fails the in-flight request if it can no longer get a reply. A follower that has left the
   * network never replies. Neither does a closed replica, because Ratis drops appends that were
   * awaiting an fsync.
   *
   * <p>A connected local follower that is still fsyncing is treated as responsive. A slow disk
   * should not depose the leader, since no other leader would be faster; {@code StallMonitor}
   * handles permanent stalls. A remote follower must reply to heartbeats to be considered
   * responsive.
   */
  private void checkInFlightRequest() {
    if (!(inFlight.get() instanceof AppendAttempt attempt)) {
      return;
    }
    if (!isReachable(attempt)) {
      complete(attempt, null, new IOException("connection lost"));
    } else if (!attempt.link.isRemote()) {
      follower.updateLastRpcResponseTime();
    } else if (getHeartbeatWaitTimeMs() <= 0) {
      heartbeatSender.sendIfIdle(attempt.link);
    }
  }

  private boolean isReachable(AppendAttempt attempt) {
    return localEndpoint.isConnected() && attempt.link.isOpen();
  }

  private void sendIfDue() {
    while (isRunning()
        && shouldSendAppendEntries()
        && System.nanoTime() - retryAtNanos >= 0
        && inFlight.compareAndSet(null, BUILDING)) {
      endQuiescence();
      // Cleared first, because this request may be too old for a heartbeat requested from now on.
      heartbeatRequested = false;
      AppendAttempt attempt;
      try {
        attempt =
            new AppendAttempt(
                ensureLink(),
                newAppendEntriesRequest(CallId.getAndIncrement(), false),
                followerDurableIndex);
      } catch (Throwable e) {
        retryAtNanos = System.nanoTime() + RETRY_BACKOFF_NANOS;
        inFlight.set(null);
        triggerHeartbeat();
        LOG.debug("failed to prepare append request: follower={}", follower.getName(), e);
        failIfError(leader(), e);
        return;
      }
      inFlight.set(attempt);
      send(attempt);
    }
  }

  private ReplicaLink ensureLink() throws IOException {
    ReplicaLink current = link;
    if (current == null || !current.isOpen() || !localEndpoint.isConnected()) {
      current = localEndpoint.peer(follower.getId()).link(group);
      link = current;
    }
    return current;
  }

  private void send(AppendAttempt attempt) {
    follower.updateLastRpcSendTime(attempt.request.getEntriesCount() == 0);
    heartbeatSender.recordSentCommitIndex(attempt.request.getLeaderCommit());
    var _ =
        attempt
            .link
            .append(attempt.request, getRaftLog().getNextIndex() - 1, ReplicaLink.Lane.ENTRIES)
            .whenComplete((reply, failure) -> complete(attempt, reply, failure));
  }

  /** Completes a request with its reply or failure. */
  private void complete(
      AppendAttempt attempt, @Nullable AppendEntriesReplyProto reply, @Nullable Throwable failure) {
    if (!attempt.completed.compareAndSet(false, true)) {
      return;
    }
    boolean accepted = false;
    try {
      // A broker that has left the network must not receive replies. Replies from a closed replica
      // are ignored, because a rebuild deletes its journal.
      lastRequestFailed = failure != null || !isReachable(attempt);
      if (!lastRequestFailed) {
        accepted = handleReply(attempt, Objects.requireNonNull(reply));
      } else {
        retryAtNanos = System.nanoTime() + RETRY_BACKOFF_NANOS;
        LOG.debug("append failed: follower={}", follower.getName(), failure);
      }
    } catch (RuntimeException e) {
      if (isTermOver(attempt)) {
        LOG.debug(
            "reply received after the leader's term ended: follower={}", follower.getName(), e);
      } else {
        LOG.warn("failed to handle append reply: follower={}", follower.getName(), e);
      }
    } catch (Error e) {
      failIfError(leader(), e);
    } finally {
      inFlight.set(null);
    }
    if (accepted && hasAppendEntries() && canSendInline()) {
      sendIfDue();
    } else if (!accepted || hasAppendEntries()) {
      wakeUp();
    }
  }

  /**
   * Returns whether the leader's term has ended. Ratis throws if a deposed leader processes a
   * reply.
   */
  private boolean isTermOver(AppendAttempt attempt) {
    return !isRunning() || division.getInfo().getCurrentTerm() > attempt.request.getLeaderTerm();
  }

  /**
   * Handles a reply. Returns whether the follower accepted the request, in which case the next one
   * can be sent immediately.
   */
  private boolean handleReply(AppendAttempt attempt, AppendEntriesReplyProto reply) {
    follower.updateLastRpcResponseTime();
    follower.updateLastRespondedAppendEntriesSendTime(attempt.sentAt);
    follower.updateCommitIndex(reply.getFollowerCommit());
    boolean success = false;
    switch (reply.getResult()) {
      case SUCCESS -> {
        success = true;
        recordLeadershipAck(reply, attempt.sentNanos);
        advanceFollowerIndexes(attempt, reply);
        maybeQuiesce(attempt, reply);
        heartbeatSender.maybeSendCommitUpdate(attempt.link);
      }
      case NOT_LEADER -> leaderState.onFollowerTerm(follower, reply.getTerm());
      case INCONSISTENCY -> {
        recordLeadershipAck(reply, attempt.sentNanos);
        if (reply.getNextIndex() <= attempt.durableIndexAtSend) {
          rebuildAfterDataLoss(attempt, reply);
        } else {
          follower.setNextIndex(nextIndexAfterInconsistency(attempt, reply));
        }
      }
      default ->
          LOG.warn("unexpected append reply: follower={} reply={}", follower.getName(), reply);
    }
    leaderState.onAppendEntriesReply(this, reply);
    return success;
  }

  /**
   * Records, for leadership confirmation, that the follower recognized this leader after {@code
   * sentNanos}.
   */
  void recordLeadershipAck(AppendEntriesReplyProto reply, long sentNanos) {
    leader().leadershipConfirmation().recordResponse(follower.getId(), reply.getTerm(), sentNanos);
  }

  /**
   * Sends a heartbeat as soon as possible, because a caller is waiting for leadership confirmation.
   */
  private void sendConfirmationHeartbeat() {
    ReplicaLink current = link;
    if (current != null && current.isRemote() && current.isOpen()) {
      heartbeatSender.requestHeartbeat(current);
    } else {
      triggerHeartbeat();
    }
  }

  /**
   * Advances the follower's match index and next index after a successful reply. A heartbeat reply
   * shows that the follower has the previous entry, but not that it is fsynced, so it advances the
   * match index only up to the commit index. That cannot commit anything, but shows when a follower
   * in an idle group has caught up.
   */
  private void advanceFollowerIndexes(AppendAttempt attempt, AppendEntriesReplyProto reply) {
    AppendEntriesRequestProto request = attempt.request;
    long nextIndex = reply.getNextIndex();
    long matchIndex = nextIndex - 1;
    if (request.getEntriesCount() == 0) {
      long previousIndex = Backlog.previousIndex(request);
      if (previousIndex < 0 && backlog.isPurged(follower.getNextIndex())) {
        tryHintOrRebuild(attempt.link, reply);
        return;
      }
      nextIndex = previousIndex + 1;
      matchIndex = Math.min(previousIndex, getRaftLog().getLastCommittedIndex());
    } else {
      followerDurableIndex = Math.max(followerDurableIndex, matchIndex);
    }
    boolean advanced = follower.updateMatchIndex(matchIndex);
    if (nextIndex > follower.getNextIndex()) {
      follower.increaseNextIndex(nextIndex);
      advanced = true;
    }
    if (advanced) {
      leaderState.onFollowerSuccessAppendEntries(follower);
    }
  }

  /**
   * Handles a follower whose next entry appears to be purged. It may have been rebuilt in the
   * meantime, so the next index in its reply is tried once. If that also fails, a rebuild is
   * requested.
   */
  private void tryHintOrRebuild(ReplicaLink link, AppendEntriesReplyProto reply) {
    long nextIndex = Math.min(reply.getNextIndex(), getRaftLog().getNextIndex());
    if (!link.equals(hintTriedOnLink) && !backlog.isPurged(nextIndex)) {
      hintTriedOnLink = link;
      follower.setNextIndex(nextIndex);
    } else {
      localEndpoint.network().requestRebuild(follower.getId(), group, null);
      retryAtNanos = System.nanoTime() + RETRY_BACKOFF_NANOS;
    }
  }

  /**
   * Handles a follower that needs an entry it already acked as fsynced in this term. Entries are
   * never truncated within a term, so the follower has lost data and must not vote. Resending the
   * entries is not enough, because the extent of the loss is unknown.
   */
  private void rebuildAfterDataLoss(AppendAttempt attempt, AppendEntriesReplyProto reply) {
    LOG.warn(
        "follower has lost acked entries, requesting rebuild: follower={} ackedIndex={}"
            + " nextIndex={}",
        follower.getName(),
        attempt.durableIndexAtSend,
        reply.getNextIndex());
    localEndpoint
        .network()
        .requestRebuild(follower.getId(), group, getPrevious(attempt.durableIndexAtSend + 1));
    retryAtNanos = System.nanoTime() + RETRY_BACKOFF_NANOS;
  }

  /**
   * Returns the next index to try, using the same rule as the Ratis appender: stay above the match
   * index, and never retry with the same first entry.
   */
  private long nextIndexAfterInconsistency(AppendAttempt attempt, AppendEntriesReplyProto reply) {
    long firstSentIndex =
        attempt.request.getEntriesCount() > 0
            ? attempt.request.getEntries(0).getIndex()
            : RaftLog.INVALID_LOG_INDEX;
    long nextIndex = reply.getNextIndex();
    long indexAfterMatch = follower.getMatchIndex() + 1;
    if (indexAfterMatch > nextIndex && indexAfterMatch != firstSentIndex) {
      nextIndex = indexAfterMatch;
    }
    return nextIndex == firstSentIndex && nextIndex > RaftLog.LEAST_VALID_LOG_INDEX
        ? nextIndex - 1
        : nextIndex;
  }

  @Override
  public AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
      throws RaftLogIOException {
    long nextIndex = follower.getNextIndex();
    TermIndex previous = getPrevious(nextIndex);
    List<LogEntryProto> entries = List.of();
    if (!heartbeat
        && getHeartbeatWaitTimeMs() > 0
        && hasAppendEntries()
        && !backlog.isPurged(nextIndex, previous)) {
      entries = backlog.readBatch(nextIndex);
    }
    AppendEntriesRequestProto request =
        leaderState.newAppendEntriesRequestProto(follower, entries, previous, callId);
    // A follower may commit only entries verified to match the leader's. Without a previous entry,
    // Ratis is off by one, and the follower could commit another leader's entry.
    long lastVerifiedIndex = Backlog.previousIndex(request) + entries.size();
    return request.getLeaderCommit() > lastVerifiedIndex
        ? request.toBuilder().setLeaderCommit(lastVerifiedIndex).build()
        : request;
  }

  @Override
  public void notifyLogAppender() {
    heartbeatSender.maybeSendCommitUpdate(link);
    if (!hasCommittedInTerm && getRaftLog().getLastCommittedIndex() >= firstIndexOfTerm) {
      // Propagate the term's first commit now: a newly started follower cannot take over leadership
      // until it has applied that entry.
      hasCommittedInTerm = true;
      triggerHeartbeat();
    }
    if (!Thread.holdsLock(division) && canSendInline()) {
      sendIfDue();
    } else if (inFlight.get() == null && hasAppendEntries()) {
      endQuiescence();
      wakeUp();
    }
  }

  /**
   * Returns whether the entries that the follower needs are certain to be in memory, so that the
   * calling thread can send them. The appender thread serves a follower with more lag, which may
   * involve reading segments and filling the follower's queue.
   */
  private boolean canSendInline() {
    return getRaftLog().getNextIndex() - follower.getNextIndex() <= MAX_INLINE_LAG_ENTRIES;
  }

  @Override
  public void triggerHeartbeat() {
    heartbeatRequested = true;
    wakeUp();
  }

  @Override
  public boolean shouldSendAppendEntries() {
    return heartbeatRequested || super.shouldSendAppendEntries();
  }

  @Override
  public boolean isRunning() {
    return !stopped
        && division.getInfo().isAlive()
        && division.getInfo().isLeader()
        && getRaftLog().isOpened();
  }

  /**
   * Stops the appender without waiting. An in-flight request is equivalent to a delayed network
   * message.
   */
  @Override
  public CompletableFuture<?> stopAsync() {
    stopped = true;
    leader().leadershipConfirmation().removeHeartbeatTrigger(heartbeatTrigger);
    wakeUp();
    return CompletableFuture.completedFuture(null);
  }
}
