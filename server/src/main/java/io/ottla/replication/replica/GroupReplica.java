package io.ottla.replication.replica;

import io.ottla.platform.disk.Disk;
import io.ottla.replication.api.Checkpoint;
import io.ottla.replication.api.Entry;
import io.ottla.replication.api.FailureListener;
import io.ottla.replication.api.GroupSpec;
import io.ottla.replication.api.Proposal;
import io.ottla.replication.api.ReplicaStatus;
import io.ottla.replication.api.ReplicatedState;
import io.ottla.replication.api.ReplicatedState.Capture;
import io.ottla.replication.api.ReplicatedState.LostReplicaException;
import io.ottla.replication.api.ReplicationGroup.RoundOutcome;
import io.ottla.replication.journal.AckWatermark;
import io.ottla.replication.journal.Envelope;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.time.InstantSource;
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
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;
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
 * One replica of a group, which connects Ratis with the replicated state. It applies entries, marks
 * rounds when they enter the journal, and reports when it leads.
 *
 * <h2>Threads</h2>
 *
 * Ratis' updater thread applies, any thread submits, and the broker's chores thread captures. The
 * lock {@code applyTurn} keeps applying and capturing apart.
 *
 * <h2>Failure</h2>
 *
 * The first error of the state or of the journal fails the broker, because only a new start may
 * judge its files. If the state reports that this replica is lost, the replica applies nothing more
 * and is rebuilt. The broker's other replicas then go on.
 */
public final class GroupReplica extends JournalledState {
  private static final Logger LOG = LoggerFactory.getLogger(GroupReplica.class);
  private static final String ABANDONED = "its leader's broker has ended";

  private final int brokerId;
  private final GroupSpec spec;
  private final ReplicatedState state;
  private final LocalReplicationGroup led;
  private final AppendTimes appendTimes;
  private final FailureListener onFailed;
  private final Submissions submissions = new Submissions(e -> fail("a submission failed", e));
  private final ReentrantLock applyTurn = new ReentrantLock();
  private final AtomicLong journalledBytes = new AtomicLong();
  private final EntryStamps stamps = new EntryStamps();
  private volatile RaftServer.@Nullable Division division;
  private volatile Checkpointed newest = new Checkpointed(TermIndex.INITIAL_VALUE);
  private volatile long configuredTerm;

  /** The argument of {@link #onLeaderContact}; the highest number before the first contact. */
  private volatile long leaderEndAtContact = Long.MAX_VALUE;

  private volatile boolean closeExpected;
  private volatile boolean abandoned;
  private volatile boolean lost;

  private final ReplicaProgress pulse = new ReplicaProgress();
  private final LeadershipConfirmation proof;

  /** The reason why the state must not be touched any more. Guarded by {@link #applyTurn}. */
  private @Nullable Throwable broken;

  public GroupReplica(
      int brokerId,
      GroupSpec spec,
      Disk disk,
      ReplicatedState state,
      LocalReplicationGroup led,
      InstantSource clock,
      FailureListener onFailed) {
    super(disk);
    this.brokerId = brokerId;
    this.spec = spec;
    this.state = state;
    this.led = led;
    this.appendTimes = new AppendTimes(clock);
    this.proof = new LeadershipConfirmation(spec.memberBrokerIds().size());
    this.onFailed = onFailed;
  }

  /** The state at one index, on its way into a checkpoint. */
  public record Captured(TermIndex at, Capture capture) {}

  public int brokerId() {
    return brokerId;
  }

  public GroupSpec spec() {
    return spec;
  }

  public ReplicatedState state() {
    return state;
  }

  /** Ratis' part of this replica. There is none before the replica is added to its server. */
  public RaftServer.Division division() {
    return Objects.requireNonNull(division, "not added to a server");
  }

  /**
   * Restores the state from a checkpoint, or starts empty. Called before the replica is added to
   * the server.
   */
  public void restore(Optional<Checkpoint> checkpoint) throws IOException {
    state.restore(checkpoint.map(Checkpoint::stateBytes));
    checkpoint.ifPresent(
        found -> {
          TermIndex at = TermIndex.valueOf(found.term(), found.index());
          setLastAppliedTermIndex(at);
          newest = new Checkpointed(at);
        });
  }

  @Override
  public void initialize(RaftServer server, RaftGroupId groupId, RaftStorage storage)
      throws IOException {
    super.initialize(server, groupId, storage);
    division = server.getDivision(groupId);
    pulse.of(division);
    led.joined(this);
  }

  public CompletableFuture<RoundOutcome> submit(long term, ByteBuffer payload) {
    return submissions.submit(division(), term, payload);
  }

  /** Takes entries or a heartbeat from a leader. Called by the transport. */
  public CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request)
      throws IOException {
    if (request.getEntriesCount() > 0) {
      led.activity().markActive();
    }
    // The division has the same method as the server, without a look-up.
    return ((RaftServerAsynchronousProtocol) division()).appendEntriesAsync(request);
  }

  @Override
  public TransactionContext startTransaction(RaftClientRequest request) {
    Proposal round = (Proposal) request.getMessage();
    long commitIndex = division().getRaftLog().getLastCommittedIndex();
    Envelope envelope =
        new Envelope(
            round.term(),
            commitIndex,
            appendTimes.next(),
            stamps.of(round.term()),
            round.getContent());
    return TransactionContext.newBuilder()
        .setStateMachine(this)
        .setClientRequest(request)
        .setLogData(envelope.toBytes())
        .setStateMachineContext(round)
        .build();
  }

  /**
   * Gives the round its place. Called under the journal's lock, directly before the entry gets its
   * index.
   */
  @Override
  public TransactionContext preAppendTransaction(TransactionContext transaction)
      throws StateMachineException {
    Proposal round = (Proposal) transaction.getStateMachineContext();
    long term = division().getInfo().getCurrentTerm();
    if (round.term() != term) {
      throw new StateMachineException(
          "decided in term " + round.term() + ", now it is " + term, false);
    }
    long index = division().getRaftLog().getNextIndex();
    if (!round.place(index)) {
      throw new StateMachineException("given up before it was appended", false);
    }
    led.rounds().add(index, round);
    return transaction;
  }

  /**
   * Applies an entry. Never throws, not even an {@link Error}. Otherwise, Ratis would close the
   * replica itself, and its updater spins for ever when someone else closes it at the same time.
   *
   * <p>A state that failed in the middle of an entry is marked as broken before anybody else may
   * look at it. From then on it is left alone: there is no checkpoint of half an entry, and nothing
   * is applied twice.
   */
  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    ByteString data = entry.getStateMachineLogEntry().getLogData();
    Object result;
    Throwable failure = null;
    applyTurn.lock();
    try {
      if (broken != null) {
        return CompletableFuture.failedFuture(broken);
      }
      pulse.applies(entry.getIndex());
      result = state.apply(decode(entry, data));
      updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
    } catch (LostReplicaException e) {
      broken = e;
      lost = true;
      LOG.warn(
          "replica has lost something: broker={} group={} index={} reason={}",
          brokerId,
          spec.number(),
          entry.getIndex(),
          e.getMessage());
      return CompletableFuture.failedFuture(e);
    } catch (Throwable e) {
      broken = e;
      failure = e;
      result = null;
    } finally {
      pulse.hasApplied();
      applyTurn.unlock();
    }
    if (failure != null) {
      fail("apply failed at index " + entry.getIndex(), failure);
      return CompletableFuture.failedFuture(failure);
    }
    journalledBytes.addAndGet(data.size());
    committed(entry.getTerm(), entry.getIndex(), result);
    // Only the leader answers: the others' cache of replies need not hold results.
    boolean answers = transaction.getStateMachineContext() instanceof Proposal;
    return CompletableFuture.completedFuture(
        answers ? new Submissions.ResultMessage(Objects.requireNonNull(result)) : Message.EMPTY);
  }

  /** Called when one of the engine's own entries was committed. */
  @Override
  public void notifyTermIndexUpdated(long term, long index) {
    super.notifyTermIndexUpdated(term, index);
    committed(term, index, null);
  }

  private void committed(long term, long index, @Nullable Object result) {
    led.activity().markActive();
    if (!abandoned) {
      led.rounds().committed(term, index, result);
    }
  }

  private Entry decode(LogEntryProto entry, ByteString data) throws IOException {
    Envelope envelope =
        Envelope.parse(data)
            .orElseThrow(() -> new IOException("entry " + entry.getIndex() + " is no envelope"));
    appendTimes.applied(envelope.appendTimeMs());
    return new Entry(
        entry.getIndex(),
        entry.getTerm(),
        envelope.appendTimeMs(),
        envelope.payload().asReadOnlyByteBuffer());
  }

  /**
   * Returns whether the state has reported, while it applied an entry, that this replica must be
   * rebuilt.
   */
  public boolean isLost() {
    return lost;
  }

  /** Copies what a checkpoint of the current state needs. */
  public Captured capture() throws LostReplicaException {
    applyTurn.lock();
    try {
      if (broken instanceof LostReplicaException loss) {
        throw new LostReplicaException("no checkpoint of it: " + loss.getMessage());
      }
      if (broken != null) {
        throw new IllegalStateException("state is broken", broken);
      }
      Captured captured = new Captured(getLastAppliedTermIndex(), state.capture());
      journalledBytes.set(0);
      return captured;
    } catch (RuntimeException | Error e) {
      if (broken == null) {
        broken = e;
      }
      throw e;
    } finally {
      applyTurn.unlock();
    }
  }

  /** The number of journalled bytes that were applied since the last {@link #capture}. */
  public long journalledBytes() {
    return journalledBytes.get();
  }

  /** Called when a checkpoint at this place is durable. */
  public void checkpointed(TermIndex at) {
    newest = new Checkpointed(at);
  }

  /** The place of the newest durable checkpoint. */
  public TermIndex newestCheckpoint() {
    return newest.at();
  }

  @Override
  public @Nullable SnapshotInfo getLatestSnapshot() {
    Checkpointed now = newest;
    return now.at().equals(TermIndex.INITIAL_VALUE) ? null : now;
  }

  /**
   * Called when a leader, perhaps this replica itself, was heard. A leader has every entry that was
   * committed before, but at first it does not know which entries those are. So its last entry
   * counts. The lowest call wins, because a later leader may have cut off entries.
   *
   * @param leaderEnd the index of the leader's last entry; -1 if it has none
   */
  public void onLeaderContact(long leaderEnd) {
    leaderEndAtContact = Math.min(leaderEndAtContact, leaderEnd);
  }

  /**
   * Returns the last index that this leader has counted, or can still count, with another member's
   * acks. This covers the commit index and the entries that the leader knows to match. Returns
   * {@link Long#MAX_VALUE} if the replica does not lead. Must be called after that member was
   * closed.
   */
  public long countedUpTo() {
    RaftServer.Division now = division;
    if (now == null) {
      return Long.MAX_VALUE;
    }
    long[] matching = now.getInfo().getFollowerMatchIndices();
    return matching == null
        ? Long.MAX_VALUE
        : LongStream.of(matching).reduce(now.getRaftLog().getLastCommittedIndex(), Math::max);
  }

  /** The last entry of the journal; the newest checkpoint's place while the journal is empty. */
  public TermIndex journalEnd() {
    TermIndex last = division().getRaftLog().getLastEntryTermIndex();
    return last == null ? newest.at() : last;
  }

  /**
   * The last entry that is certainly forced here, in the journal or in the newest checkpoint. Empty
   * when the replica takes no part. Never waits for the disk.
   */
  public Optional<TermIndex> forcedEnd() {
    return placeOf(this::forced);
  }

  /** The last entry that is known here to be committed; empty when that cannot be told now. */
  public Optional<TermIndex> committed() {
    return placeOf(journal -> journal.getTermIndex(journal.getLastCommittedIndex()));
  }

  private Optional<TermIndex> placeOf(Function<RaftLog, @Nullable TermIndex> placeIn) {
    RaftServer.Division now = division;
    if (now == null || !now.getInfo().isAlive()) {
      return Optional.empty();
    }
    try {
      TermIndex found = placeIn.apply(now.getRaftLog());
      TermIndex checkpoint = newest.at();
      return Optional.of(found == null ? checkpoint : AckWatermark.later(found, checkpoint));
    } catch (IllegalStateException e) {
      return Optional.empty(); // Ratis has closed its journal meanwhile
    }
  }

  public ReplicaStatus status() {
    RaftServer.Division now = division;
    if (now == null || lost || !now.getInfo().isAlive()) {
      return ReplicaStatus.ABSENT;
    }
    long applied = getLastAppliedTermIndex().getIndex();
    boolean leads = now.getInfo().isLeader() && now.getInfo().isLeaderReady();
    return new ReplicaStatus(
        true,
        applied,
        now.getRaftLog().getLastCommittedIndex(),
        now.getInfo().getCurrentTerm(),
        leads,
        leads || applied >= leaderEndAtContact,
        pulse.stalled());
  }

  @Override
  public void notifyConfigurationChanged(
      long term, long index, RaftConfigurationProto configuration) {
    configuredTerm = term;
  }

  /** Called directly after the configuration entry with which every leader begins its term. */
  @Override
  public void notifyLeaderReady() {
    onLeaderContact(getLastAppliedTermIndex().getIndex());
    if (!lost) {
      led.leads(this, configuredTerm);
    }
    RaftServer.Division now = division;
    boolean leads = now == null || now.getInfo().isLeader(); // false before notifyNotLeader
    if (abandoned || !leads) {
      led.stoppedLeading(this); // its broker or its term ended while it was elected
    }
  }

  @Override
  public void notifyNotLeader(Collection<TransactionContext> pending) {
    led.stoppedLeading(this);
  }

  /**
   * Makes the group ignore this replica, whatever its server still says. Rounds get no more answers
   * from it, however long its disk hangs. The other replicas report the outcomes of the rounds.
   */
  public void abandon() {
    abandoned = true; // a replica that is elected after this sees it
    led.stoppedLeading(this);
    submissions.end(ABANDONED);
    led.left(this, ABANDONED);
  }

  /** The proofs that this replica still leads, while it does. */
  public LeadershipConfirmation proof() {
    return proof;
  }

  /** Returns the name of the group's leader, if the replica knows it. Never blocks. */
  public Optional<RaftPeerId> leader() {
    RaftServer.Division now = division;
    return now == null || !now.getInfo().isAlive()
        ? Optional.empty()
        : Optional.ofNullable(now.getInfo().getLeaderId());
  }

  /** The replica's pulse, which shows whether its work advances. */
  public ReplicaProgress pulse() {
    return pulse;
  }

  /** Returns whether the replica leads, as far as its server knows. Never blocks. */
  public boolean isLeading() {
    RaftServer.Division now = division;
    return now != null && now.getInfo().isLeader();
  }

  @Override
  public void notifyLogFailed(Throwable cause, LogEntryProto failedEntry) {
    if (!isWoken()) {
      fail("journal of group " + spec.number() + " failed", cause);
    }
  }

  /** Fails the broker, because some work may be half done here. */
  public void fail(String reason, @Nullable Throwable cause) {
    onFailed.failed(brokerId, reason, cause);
  }

  /** Announces that the next {@link #close} is intended. */
  public void expectClose() {
    closeExpected = true;
  }

  /** Closes the state. Fails the broker if Ratis closed the replica by itself, after an error. */
  @Override
  public void close() throws IOException {
    if (!closeExpected) {
      fail("replica of group " + spec.number() + " closed itself", null);
    }
    state.close();
  }

  /**
   * The stamps that tell a leader's entries from bytes that a client made up. A stamp is a random
   * number, the same for all entries of a term. Nobody outside gets to know it. Thread-safe.
   */
  private static final class EntryStamps {
    private static final SecureRandom RANDOM = new SecureRandom();

    private final AtomicReference<TermStamp> newest = new AtomicReference<>(new TermStamp(-1, 0));

    private record TermStamp(long term, long value) {}

    /**
     * Returns the stamp of a term, or of a newer term if there is one. A round of an older term
     * gets no index, so its stamp does not matter.
     */
    long of(long term) {
      TermStamp now = newest.get();
      if (now.term() < term) {
        TermStamp fresh = new TermStamp(term, RANDOM.nextLong());
        now = newest.updateAndGet(old -> old.term() >= term ? old : fresh);
      }
      return now.value();
    }
  }

  /** A checkpoint in the form of Ratis' snapshots. Ratis never asks for its files. */
  private record Checkpointed(TermIndex at) implements SnapshotInfo {
    @Override
    public TermIndex getTermIndex() {
      return at;
    }

    @Override
    public List<FileInfo> getFiles() {
      return List.of();
    }
  }

  /**
   * The append times that a replica gives to entries while it leads. Each is the clock's time, but
   * not before the time of an applied entry. An applied time that is far ahead was given under a
   * wrong clock, and is ignored. Otherwise, all new entries would get that time until the clock
   * reaches it. Thread-safe.
   */
  static final class AppendTimes {
    private static final long FAR_MS = 5 * 60 * 1000;

    private final InstantSource clock;
    private final AtomicLong appliedMs = new AtomicLong(Long.MIN_VALUE);

    AppendTimes(InstantSource clock) {
      this.clock = clock;
    }

    /** Called when an entry with this append time is applied. */
    void applied(long appendTimeMs) {
      appliedMs.accumulateAndGet(appendTimeMs, AppendTimes::later);
    }

    /** Returns the append time for a new entry. */
    long next() {
      return later(appliedMs.get(), clock.millis());
    }

    /** Returns {@code now}, or {@code before} if that is a little later. */
    private static long later(long before, long now) {
      return before > now && before - FAR_MS <= now ? before : now;
    }
  }
}
