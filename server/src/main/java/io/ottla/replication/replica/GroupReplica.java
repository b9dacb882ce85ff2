package io.ottla.replication.replica;

import io.ottla.platform.disk.Disk;
import io.ottla.platform.time.GuardedClock;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.FailureListener;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.Proposal;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicatedState.Capture;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.Divisions;
import io.ottla.replication.journal.Envelope;
import io.ottla.replication.journal.JournalledStateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.exceptions.StateMachineException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of a group, which adapts a {@link ReplicatedState} to the Ratis state machine
 * interface. Applies entries, records the index of each proposal when it is appended, and reports
 * leadership changes.
 *
 * <h2>Threads</h2>
 *
 * The Ratis updater thread applies entries, any thread may submit proposals, and the broker's
 * maintenance thread captures state. {@code applyLock} makes applying and capturing mutually
 * exclusive.
 *
 * <h2>Failure</h2>
 *
 * The first state machine or journal error fails the broker, because the files cannot be trusted
 * until a restart has validated them. If the state machine reports data loss instead, this replica
 * stops applying entries and is rebuilt, while the broker's other replicas keep running.
 */
public final class GroupReplica extends JournalledStateMachine {
  private static final Logger LOG = LoggerFactory.getLogger(GroupReplica.class);
  private static final String BROKER_STOPPED_REASON = "the leader's broker has stopped";

  private final int brokerId;
  private final GroupSpec spec;
  private final ReplicatedState state;
  private final LocalReplicationGroup group;
  private final GuardedClock clock;
  private final FailureListener failureListener;
  private final Submissions submissions =
      new Submissions(e -> fail("failed to submit a proposal", e));
  private final ReentrantLock applyLock = new ReentrantLock();
  private final AtomicLong bytesSinceCapture = new AtomicLong();
  private final EntryStamps stamps = new EntryStamps();
  private volatile RaftServer.@Nullable Division division;
  private volatile CheckpointSnapshot latestSnapshot =
      new CheckpointSnapshot(TermIndex.INITIAL_VALUE);
  private volatile long configurationTerm;

  /**
   * The index that must be applied for the replica to be up to date. {@link Long#MAX_VALUE} until
   * the first {@link #onLeaderContact}.
   */
  private volatile long catchUpIndex = Long.MAX_VALUE;

  private volatile boolean closeExpected;
  private volatile boolean abandoned;
  private volatile boolean hasLostData;

  private final ReplicaProgress progress;
  private final CatchUpTracker catchUp = new CatchUpTracker();
  private final LeadershipConfirmation leadershipConfirmation;

  /** The failure that made the state machine unusable, or null. Guarded by {@link #applyLock}. */
  private @Nullable Throwable stateFailure;

  public GroupReplica(
      int brokerId,
      GroupSpec spec,
      Disk disk,
      ReplicatedState state,
      LocalReplicationGroup group,
      GuardedClock clock,
      FailureListener failureListener) {
    super(disk);
    this.brokerId = brokerId;
    this.spec = spec;
    this.state = state;
    this.progress = new ReplicaProgress(state);
    this.group = group;
    this.clock = clock;
    this.leadershipConfirmation = new LeadershipConfirmation(spec.memberBrokerIds().size());
    this.failureListener = failureListener;
  }

  /** State captured for a checkpoint, with the last entry that it includes. */
  public record CapturedState(TermIndex termIndex, Capture capture) {}

  public int brokerId() {
    return brokerId;
  }

  public GroupSpec spec() {
    return spec;
  }

  public ReplicatedState state() {
    return state;
  }

  /**
   * Returns the Ratis division of this replica. Must not be called before the replica is added to a
   * server.
   */
  public RaftServer.Division division() {
    return Objects.requireNonNull(division, "not added to a server");
  }

  /**
   * Restores the state from a checkpoint, or initializes an empty state. Must be called before the
   * replica is added to the server.
   */
  public void restore(Optional<Checkpoint> checkpoint) throws IOException {
    state.restore(checkpoint.map(Checkpoint::stateBytes));
    checkpoint.ifPresent(restored -> {
      TermIndex termIndex = TermIndex.valueOf(restored.term(), restored.index());
      setLastAppliedTermIndex(termIndex);
      latestSnapshot = new CheckpointSnapshot(termIndex);
    });
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
      throws IOException {
    super.initialize(server, groupId, storage);
    division = server.getDivision(groupId);
    progress.attach(division);
    group.addReplica(this);
  }

  /**
   * Proposes an entry through this replica, which must be the leader in {@code term} for the
   * proposal to succeed.
   */
  public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
    return submissions.submit(division(), term, payload);
  }

  /** Handles entries or a heartbeat from a leader. Called by the transport. */
  public CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
      throws IOException {
    if (request.getEntriesCount() > 0) {
      group.idleTracker().markActive();
    }
    return Divisions.append(division(), request);
  }

  @Override
  public TransactionContext startTransaction(RaftClientRequest request) {
    Proposal proposal = (Proposal) request.getMessage();
    long commitIndex = division().getRaftLog().getLastCommittedIndex();
    Envelope envelope =
        new Envelope(
            proposal.term(),
            commitIndex,
            clock.millis(),
            clock.wallMs(),
            stamps.forTerm(proposal.term()),
            proposal.getContent());
    return TransactionContext.newBuilder()
        .setStateMachine(this)
        .setClientRequest(request)
        .setLogData(envelope.toBytes())
        .setStateMachineContext(proposal)
        .build();
  }

  /**
   * Records the proposal's index, or rejects a stale or cancelled proposal. Called under the
   * journal lock, immediately before Ratis assigns that index to the entry.
   */
  @Override
  public TransactionContext preAppendTransaction(TransactionContext transaction)
      throws StateMachineException {
    Proposal proposal = (Proposal) transaction.getStateMachineContext();
    long term = division().getInfo().getCurrentTerm();
    if (proposal.term() != term) {
      throw new StateMachineException(
          "proposed in term " + proposal.term() + ", but the current term is " + term, false);
    }
    long index = division().getRaftLog().getNextIndex();
    if (!proposal.tryAssignIndex(index)) {
      throw new StateMachineException("cancelled before it was appended", false);
    }
    group.pendingProposals().add(index, proposal);
    return transaction;
  }

  /**
   * Applies an entry. Never throws, not even an {@link Error}: Ratis would then close the replica,
   * and its updater thread spins forever if another thread closes the replica concurrently.
   *
   * <p>If the state machine fails partway through an entry, the failure is recorded before the lock
   * is released and the state machine is not used again. A partially applied entry is therefore
   * never checkpointed, and no entry is applied twice.
   */
  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    ByteString data = entry.getStateMachineLogEntry().getLogData();
    Object result;
    Throwable failure = null;
    applyLock.lock();
    try {
      if (stateFailure != null) {
        return CompletableFuture.failedFuture(stateFailure);
      }
      progress.onApplyStarted(entry.getIndex());
      result = state.apply(decode(entry, data));
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
    } catch (LostReplicaException e) {
      stateFailure = e;
      hasLostData = true;
      group.idleTracker().markActive();
      LOG.warn(
          "replica has lost data: broker={} group={} index={} reason={}",
          brokerId,
          spec.number(),
          entry.getIndex(),
          e.getMessage());
      return CompletableFuture.failedFuture(e);
    } catch (Throwable e) {
      stateFailure = e;
      failure = e;
      result = null;
    } finally {
      progress.onApplyFinished();
      applyLock.unlock();
    }
    if (failure != null) {
      fail("apply failed at index " + entry.getIndex(), failure);
      return CompletableFuture.failedFuture(failure);
    }
    bytesSinceCapture.addAndGet(data.size());
    onCommitted(entry.getTerm(), entry.getIndex(), result);
    // Only the leader responds, so the followers' retry caches need not hold results.
    boolean isProposer = transaction.getStateMachineContext() instanceof Proposal;
    return CompletableFuture.completedFuture(
        isProposer ? new Submissions.ResultMessage(Objects.requireNonNull(result)) : Message.EMPTY);
  }

  /** Called when a Ratis-internal entry is committed. */
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    super.notifyTermIndexUpdated(term, index);
    onCommitted(term, index, null);
  }

  private void onCommitted(long term, long index, @Nullable Object result) {
    group.idleTracker().markActive();
    if (!abandoned) {
      group.pendingProposals().onCommitted(term, index, result);
    }
  }

  private Entry decode(LogEntryProto entry, ByteString data) throws IOException {
    Envelope envelope =
        Envelope.parse(data)
            .orElseThrow(
                () -> new IOException("entry " + entry.getIndex() + " has no valid envelope"));
    clock.catchUpTo(envelope.appendTimeMs());
    return new Entry(
        entry.getIndex(),
        entry.getTerm(),
        envelope.appendTimeMs(),
        envelope.wallTimeMs(),
        envelope.payload().asReadOnlyByteBuffer());
  }

  /**
   * Returns whether the state machine detected data loss while applying an entry, so that the
   * replica must be rebuilt.
   */
  public boolean hasLostData() {
    return hasLostData;
  }

  /**
   * Captures the current state for a checkpoint. Blocks while an entry is being applied.
   *
   * @throws LostReplicaException if the replica has lost data
   * @throws IllegalStateException if the state machine has failed for another reason
   */
  public CapturedState capture() throws LostReplicaException {
    applyLock.lock();
    try {
      if (stateFailure instanceof LostReplicaException loss) {
        throw new LostReplicaException(
            "cannot checkpoint a replica that has lost data: " + loss.getMessage());
      }
      if (stateFailure != null) {
        throw new IllegalStateException("state machine has failed", stateFailure);
      }
      CapturedState captured = new CapturedState(getLastAppliedTermIndex(), state.capture());
      bytesSinceCapture.set(0);
      return captured;
    } catch (RuntimeException | Error e) {
      if (stateFailure == null) {
        stateFailure = e;
      }
      throw e;
    } finally {
      applyLock.unlock();
    }
  }

  /** Returns the number of journal bytes applied since the last {@link #capture}. */
  public long bytesSinceCapture() {
    return bytesSinceCapture.get();
  }

  /** Records that a checkpoint at the given entry is durable. */
  public void onCheckpointDurable(TermIndex termIndex) {
    latestSnapshot = new CheckpointSnapshot(termIndex);
  }

  /**
   * Returns the last entry covered by the latest durable checkpoint, or {@link
   * TermIndex#INITIAL_VALUE} if there is none.
   */
  public TermIndex latestCheckpoint() {
    return latestSnapshot.termIndex();
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    CheckpointSnapshot current = latestSnapshot;
    return current.termIndex().equals(TermIndex.INITIAL_VALUE) ? null : current;
  }

  /**
   * Records contact with a leader, which may be this replica. A new leader has all committed
   * entries, but its commit index may lag, so its last index is used as the catch-up target. The
   * lowest reported index is retained, because a later leader may have truncated entries.
   *
   * @param leaderLastIndex the index of the leader's last entry, or -1 if it has none
   */
  public void onLeaderContact(long leaderLastIndex) {
    if (leaderLastIndex < catchUpIndex) {
      catchUpIndex = leaderLastIndex;
      group.idleTracker().markActive();
    }
    catchUp.onLeaderContact(
        leaderLastIndex, getLastAppliedTermIndex().getIndex(), System.nanoTime());
  }

  /** Returns the time since it last heard from a leader or was one, if it has since it started. */
  public Optional<Duration> sinceLeaderContact() {
    return catchUp.sinceContact(System.nanoTime());
  }

  /**
   * Returns whether the replica is the leader, or has been level with one in the last ten seconds.
   * Never blocks.
   */
  public boolean isCaughtUp() {
    ReplicaStatus status = status();
    if (status.leaderReady()) {
      // Recorded, so that the replica is still caught up right after a leadership transfer.
      catchUp.onLeaderContact(status.appliedIndex(), status.appliedIndex(), System.nanoTime());
    }
    return status.upToDate() && catchUp.isCaughtUp(status.appliedIndex(), System.nanoTime());
  }

  /**
   * Returns the highest index that this leader has committed, or could still commit, using another
   * member's acks: the maximum of the commit index and the followers' match indexes. Must be called
   * after that member has been closed.
   *
   * @return the index, or {@link Long#MAX_VALUE} if this replica is not the leader
   */
  public long maxCommittableIndex() {
    RaftServer.Division current = division;
    if (current == null) {
      return Long.MAX_VALUE;
    }
    long[] matchIndexes = current.getInfo().getFollowerMatchIndices();
    return matchIndexes == null
        ? Long.MAX_VALUE
        : LongStream.of(matchIndexes)
            .reduce(current.getRaftLog().getLastCommittedIndex(), Math::max);
  }

  /**
   * Returns the last journal entry, or the position of the latest checkpoint if the journal is
   * empty.
   */
  public TermIndex journalEnd() {
    TermIndex last = division().getRaftLog().getLastEntryTermIndex();
    return last == null ? latestSnapshot.termIndex() : last;
  }

  /**
   * Returns the last entry known to be durable in the journal or the latest checkpoint, or empty if
   * the replica is not running. Never blocks on disk I/O.
   */
  public Optional<TermIndex> lastDurableEntry() {
    return lookUpEntry(this::findLastDurable);
  }

  /** Returns the last entry known to be committed, or empty if the replica is not running. */
  public Optional<TermIndex> lastCommittedEntry() {
    return lookUpEntry(journal -> journal.getTermIndex(journal.getLastCommittedIndex()));
  }

  private Optional<TermIndex> lookUpEntry(Function<RaftLog, @Nullable TermIndex> lookup) {
    RaftServer.Division current = division;
    if (current == null || !current.getInfo().isAlive()) {
      return Optional.empty();
    }
    try {
      TermIndex entry = lookup.apply(current.getRaftLog());
      TermIndex checkpoint = latestSnapshot.termIndex();
      return Optional.of(entry == null ? checkpoint : AckWatermark.max(entry, checkpoint));
    } catch (IllegalStateException e) {
      return Optional.empty(); // Ratis closed the journal concurrently.
    }
  }

  public ReplicaStatus status() {
    RaftServer.Division current = division;
    if (current == null || hasLostData || !current.getInfo().isAlive()) {
      return ReplicaStatus.ABSENT;
    }
    long appliedIndex = getLastAppliedTermIndex().getIndex();
    boolean isLeader = current.getInfo().isLeader() && current.getInfo().isLeaderReady();
    return new ReplicaStatus(
        true,
        appliedIndex,
        current.getRaftLog().getLastCommittedIndex(),
        current.getInfo().getCurrentTerm(),
        isLeader,
        isLeader || appliedIndex >= catchUpIndex,
        progress.stalledOperations());
  }

  @Override
  public void notifyConfigurationChanged(
      long term, long index, RaftConfigurationProto configuration) {
    configurationTerm = term;
  }

  /** Called immediately after the configuration entry that starts every leader's term. */
  @Override
  public void notifyLeaderReady() {
    onLeaderContact(getLastAppliedTermIndex().getIndex());
    if (!hasLostData) {
      group.onLeaderReady(this, configurationTerm);
    }
    RaftServer.Division current = division;
    // Becomes false before notifyNotLeader().
    boolean isLeader = current == null || current.getInfo().isLeader();
    if (abandoned || !isLeader) {
      group.onLeadershipLost(this); // The broker stopped or the term ended during the election.
    }
  }

  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    group.onLeadershipLost(this);
  }

  /**
   * Detaches this replica from its group, regardless of the state of its Ratis server. Pending
   * proposals stop waiting for it, even if its disk is hung, and get their outcomes from the other
   * replicas.
   */
  public void abandon() {
    abandoned = true; // Set first, so that a concurrent notifyLeaderReady() sees it.
    group.onLeadershipLost(this);
    submissions.close(BROKER_STOPPED_REASON);
    group.removeReplica(this, BROKER_STOPPED_REASON);
  }

  /** Returns the tracker used to confirm that this replica is still the leader. */
  public LeadershipConfirmation leadershipConfirmation() {
    return leadershipConfirmation;
  }

  /** Returns the peer id of the group's leader, or empty if it is unknown. Never blocks. */
  public Optional<RaftPeerId> leaderId() {
    RaftServer.Division current = division;
    return current == null || !current.getInfo().isAlive()
        ? Optional.empty()
        : Optional.ofNullable(current.getInfo().getLeaderId());
  }

  /** Returns the progress counters used for stall detection. */
  public ReplicaProgress progress() {
    return progress;
  }

  /** Returns whether the replica has the leader role in Ratis, which may be stale. Never blocks. */
  public boolean isLeader() {
    RaftServer.Division current = division;
    return current != null && current.getInfo().isLeader();
  }

  /** Returns whether the replica is running an election. Never blocks. */
  public boolean isCandidate() {
    return progress.electionProgress().isPresent();
  }

  @Override
  public void notifyLogFailed(Throwable cause, LogEntryProto failedEntry) {
    fail("journal of group " + spec.number() + " failed", classifyFailure(cause));
  }

  /** Fails the broker after an error that may have left this replica in an inconsistent state. */
  public void fail(String reason, @Nullable Throwable cause) {
    failureListener.onFailure(brokerId, reason, cause);
  }

  /** Marks the next {@link #close} as intentional, so that it does not fail the broker. */
  public void expectClose() {
    closeExpected = true;
  }

  /** Closes the state machine. Fails the broker if Ratis initiated the close after an error. */
  @Override
  public void close() throws IOException {
    if (!closeExpected) {
      fail("replica of group " + spec.number() + " was closed unexpectedly", null);
    }
    state.close();
  }

  /**
   * Generates the stamps that distinguish real journal entries from crafted client payloads. A
   * stamp is a random number shared by all entries of a term and never exposed to clients.
   * Thread-safe.
   */
  private static final class EntryStamps {
    private static final SecureRandom RANDOM = new SecureRandom();

    private final AtomicReference<TermStamp> latest = new AtomicReference<>(new TermStamp(-1, 0));

    private record TermStamp(long term, long value) {}

    /**
     * Returns the stamp of the given term, or of a newer term if there is one. A proposal from an
     * older term is never appended, so its stamp is irrelevant.
     */
    long forTerm(long term) {
      TermStamp current = latest.get();
      if (current.term() < term) {
        TermStamp fresh = new TermStamp(term, RANDOM.nextLong());
        current = latest.updateAndGet(old -> old.term() >= term ? old : fresh);
      }
      return current.value();
    }
  }

  /** Presents a checkpoint to Ratis as a snapshot. Ratis never reads its files. */
  private record CheckpointSnapshot(TermIndex termIndex) implements SnapshotInfo {
    @Override
    public TermIndex getTermIndex() {
      return termIndex;
    }

    @Override
    public List<FileInfo> getFiles() {
      return List.of();
    }
  }
}
