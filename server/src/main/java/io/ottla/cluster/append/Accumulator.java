package io.ottla.cluster.append;

import io.ottla.cluster.append.PartitionAppend.Events;
import io.ottla.cluster.append.PartitionAppend.Finished;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.metrics.Histogram;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.CommandResult.Reason;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.DataEntryCodec;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.storage.record.RecordBatch;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gathers the appends of concurrent requests to one data group into rounds. A round is one entry,
 * and one round is in flight at a time. Thread-safe.
 *
 * <h2>Always true</h2>
 *
 * A share is first queued, then part of a round, then settled. Only a queued share can be
 * withdrawn. A share is settled as not appended only if it was never submitted or the group reports
 * it. Every round settles all its shares, even after a failure, and the next round follows.
 *
 * <h2>Threads</h2>
 *
 * Callers queue and wait; a large share is compressed on its caller's thread. One virtual thread
 * per accumulator packs and submits the rounds and wakes the callers; no failure ends it. Another
 * one wakes the callers whose deadlines are near ({@link DeadlineTimer}). What they share is in the
 * {@link AppendQueue}. No batch is built and no round submitted under its lock.
 *
 * <h2>Limits</h2>
 *
 * Beyond {@link AccumulatorLimits#maxQueuedBytes}, shares are refused and not appended, or their
 * callers wait for room ({@link #enqueueInTurn}).
 */
public final class Accumulator implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Accumulator.class);
  static final String CLOSING = "the cluster is closing";

  /** The longest wait for the outcome of a round after the accumulator is closed. */
  private static final Duration CLOSING_PATIENCE = Duration.ofSeconds(1);

  /** The longest wait for the outcome of control commands. */
  private static final Duration CONTROL_PATIENCE = Duration.ofSeconds(30);

  private final ReplicationGroup group;
  private final AccumulatorLimits limits;
  private final AppendQueue queue;
  private final BatchBuilders builders = new BatchBuilders();
  private final Linger linger = new Linger();
  private final RoundHistograms rounds = new RoundHistograms();
  private final Loop loop;
  private final DeadlineTimer deadlines;

  /** The {@link System#nanoTime} at which the current round began; null while there is none. */
  private volatile @Nullable Long roundSinceNanos;

  /** The round that is submitted and has no outcome yet; null while there is none. */
  private volatile @Nullable RoundUnderWay underWay;

  private Accumulator(ReplicationGroup group, AccumulatorLimits limits) {
    this.group = group;
    this.limits = limits;
    this.loop = Loop.create(Thread.ofVirtual(), "accumulator-" + group.number(), this::turn);
    this.queue = new AppendQueue(limits, loop::unpark);
    this.deadlines = new DeadlineTimer("append-deadlines-" + group.number(), queue::unsettled);
  }

  /** Starts an accumulator that works until it is closed. */
  public static Accumulator start(ReplicationGroup group, AccumulatorLimits limits) {
    Accumulator accumulator = new Accumulator(group, limits);
    group.onLeadershipChange(accumulator::leadershipChanged);
    accumulator.loop.start();
    accumulator.deadlines.start();
    return accumulator;
  }

  /** Returns whether shares or commands are queued for the next round. */
  public boolean hasQueued() {
    return queue.size() > 0;
  }

  /** What wakes the threads that wait for shares in time. */
  DeadlineTimer deadlines() {
    return deadlines;
  }

  /** Builds and compresses a batch on the caller's thread, for a command of its own. */
  public ByteBuffer build(Events events) {
    return builders.build(events);
  }

  /** Prepares a share and queues it. */
  public PendingAppend append(PartitionAppend share) {
    PendingAppend pending = prepare(share);
    if (!pending.isSettled()) {
      enqueue(List.of(pending));
    }
    return pending;
  }

  /**
   * Prepares a share. A large share, or one with a claim or delays, is built and compressed here,
   * unless it is a finished batch already. A share that is too large is returned already settled.
   */
  public PendingAppend prepare(PartitionAppend share) {
    return switch (share.payload()) {
      case Events events -> prepare(share, events);
      case Finished(ByteBuffer batch) -> prepare(share, batch);
    };
  }

  private PendingAppend prepare(PartitionAppend share, Events events) {
    long recordsBytes = BatchBuilders.recordsBytes(events.events());
    if (recordsBytes > RecordBatch.MAX_UNCOMPRESSED_BYTES) {
      return tooLarge(share);
    }
    return recordsBytes >= AccumulatorLimits.BUILD_ALONE_BYTES
            || share.claim().isPresent()
            || !share.delays().isEmpty()
        ? prepare(share, builders.build(events))
        : pending(share, (int) recordsBytes, null);
  }

  private PendingAppend prepare(PartitionAppend share, ByteBuffer batch) {
    int idBytes = share.claim().orElse(null) instanceof IdDedupToken ids ? ids.sizeBytes() : 0;
    int sizeBytes = batch.remaining() + idBytes + DataEntryCodec.sizeBytes(share.delays());
    return sizeBytes > limits.maxShareBytes() ? tooLarge(share) : pending(share, sizeBytes, batch);
  }

  private PendingAppend pending(PartitionAppend share, int sizeBytes, @Nullable ByteBuffer batch) {
    return new PendingAppend(
        this, share, sizeBytes + AccumulatorLimits.COMMAND_OVERHEAD_BYTES, batch);
  }

  /**
   * Queues prepared shares, in the same round if they fit. A share may be queued again if it was
   * not appended or has a claim. {@link PendingAppend#await} returns the outcome. Never blocks.
   */
  public void enqueue(List<PendingAppend> shares) {
    for (int i = 0; i < shares.size(); i++) {
      shares.get(i).reset();
    }
    queue.add(shares);
  }

  /**
   * Queues prepared shares as {@link #enqueue} does, but waits for room until the deadline. Callers
   * that wait are served in the order in which they came.
   *
   * @throws InterruptedException if the thread is interrupted while it waits; some shares are then
   *     not queued and never settled
   */
  public void enqueueInTurn(List<PendingAppend> shares, long deadlineNanos)
      throws InterruptedException {
    for (int i = 0; i < shares.size(); i++) {
      shares.get(i).reset();
    }
    queue.addInTurn(shares, deadlineNanos);
  }

  private PendingAppend tooLarge(PartitionAppend share) {
    PendingAppend refused = new PendingAppend(this, share, 0, null);
    refused.notAppended(
        Reason.TOO_LARGE,
        "the events for partition "
            + share.partition()
            + " take more than "
            + limits.maxShareBytes()
            + " bytes, compressed");
    return refused;
  }

  /**
   * Queues control commands that are applied together, at most as large as the largest share. If
   * the store refuses some, the outcome is the first refusal, and the other commands have their
   * effect. The work of a queue or a transaction is submitted alone, and has its own outcome.
   */
  public CompletableFuture<CommandResult> submit(List<? extends DataCommand> commands) {
    return queue(commands).outcome();
  }

  /**
   * Queues control commands as {@link #submit} does, and waits for their outcome for at most half a
   * minute. Commands that are still queued after that time are withdrawn.
   */
  public CommandResult submitAndAwait(List<? extends DataCommand> commands) {
    PendingControl pending = queue(commands);
    return pending.await(CONTROL_PATIENCE, deadlines, () -> withdraw(pending));
  }

  /**
   * Submits commands in this term or not at all, and waits as {@link #submitAndAwait} does. If they
   * are applied, the result is the list of their outcomes.
   */
  public ProposalOutcome submitInTerm(long term, List<DataCommand> commands) {
    PendingControl pending = new PendingControl(commands, OptionalLong.of(term));
    queue.add(List.of(pending));
    return switch (pending.await(CONTROL_PATIENCE, deadlines, () -> withdraw(pending))) {
      case CommandResult.Unknown(String detail) -> new ProposalOutcome.Unknown(detail);
      case CommandResult.NotAppended(_, String detail) when pending.each().isEmpty() ->
          new ProposalOutcome.NotAppended(detail);
      default -> new ProposalOutcome.Applied(-1, pending.each());
    };
  }

  private PendingControl queue(List<? extends DataCommand> commands) {
    PendingControl pending = new PendingControl(commands, OptionalLong.empty());
    if (pending.sizeBytes() > limits.maxShareBytes() + AccumulatorLimits.COMMAND_OVERHEAD_BYTES) {
      throw new IllegalStateException("too many commands at once: " + commands.size());
    }
    queue.add(List.of(pending));
    return pending;
  }

  /**
   * Returns the age of the current round; zero if there is none. A round takes milliseconds. If its
   * age is many seconds, nothing can be appended to the group.
   */
  public Duration roundAge() {
    Long since = roundSinceNanos;
    return since == null ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - since);
  }

  /** Returns the sizes and times of all rounds so far. */
  public RoundHistograms rounds() {
    return rounds;
  }

  /** Returns whether the thread that makes the rounds is alive. */
  public boolean isAlive() {
    return loop.isAlive();
  }

  /** Removes a share from the queue; returns false if it is no longer queued. */
  boolean withdraw(PendingItem pending) {
    return queue.withdraw(pending);
  }

  /**
   * Sends one round, or none if every waiting share was withdrawn. Returns false once the
   * accumulator is closed and its queue is empty.
   */
  private boolean turn() {
    List<PendingItem> round = nextRound();
    if (!round.isEmpty()) {
      send(round);
    }
    int queued = queue.size();
    if (!round.isEmpty()) {
      linger.roundDone(round.size(), queued);
    }
    return queued > 0 || !queue.isClosed();
  }

  /**
   * Waits for a round. The round is empty if the accumulator is closed or all shares were
   * withdrawn.
   */
  private List<PendingItem> nextRound() {
    queue.await(1, Long.MAX_VALUE);
    int target = linger.target();
    if (target > 1) {
      long startNanos = System.nanoTime();
      queue.await(target, limits.maxLinger().toNanos());
      rounds.lingerNanos().addSince(startNanos);
    } else {
      rounds.lingerNanos().add(0);
    }
    return queue.take();
  }

  /** Settles each share of the round exactly once, even after a failure. */
  private void send(List<PendingItem> round) {
    // A settled share belongs to its caller again, who may already have queued it again.
    ArrayDeque<PendingItem> owed = new ArrayDeque<>(round);
    boolean[] submitted = new boolean[1];
    roundSinceNanos = System.nanoTime();
    try {
      sendOrFail(owed, submitted);
    } catch (RuntimeException | Error e) {
      // Before the submission nothing can be appended; afterwards the outcome is unknown.
      settleAll(
          owed,
          submitted[0]
              ? item -> item.unknown("an internal error")
              : item -> item.notAppended(Reason.FAILED, "an internal error"));
      LOG.error("round failed: group={} shares={}", group.number(), round.size(), e);
    } finally {
      roundSinceNanos = null;
      underWay = null;
      queue.roundDone();
    }
  }

  private void sendOrFail(ArrayDeque<PendingItem> owed, boolean[] submitted) {
    Optional<Leadership> leadership = group.leadership();
    if (leadership.isEmpty()) {
      settleAll(owed, item -> item.notAppended(Reason.NO_LEADER, "the partition has no leader"));
      return;
    }
    long term = leadership.get().term();
    refuseOthersOf(term, owed);
    if (owed.isEmpty()) {
      return;
    }
    ByteBuffer payload = ProposalBuilder.pack(List.copyOf(owed), builders);
    rounds.requests().add(owed.size());
    rounds.bytes().add(payload.remaining());
    submitted[0] = true;
    long startNanos = System.nanoTime();
    ProposalOutcome outcome = await(new RoundUnderWay(term, group.submit(term, payload)));
    rounds.commitNanos().addSince(startNanos);
    settle(owed, outcome);
  }

  /** Refuses the shares that must not be decided under this term; the others keep their order. */
  private static void refuseOthersOf(long term, ArrayDeque<PendingItem> owed) {
    for (int left = owed.size(); left > 0; left--) {
      if (owed.peek().accepts(term)) {
        owed.add(owed.poll());
      } else {
        owed.peek().notAppended(Reason.TERM_CHANGED, "the leader has changed");
        owed.poll();
      }
    }
  }

  private static void settleAll(ArrayDeque<PendingItem> owed, Consumer<PendingItem> settlement) {
    while (!owed.isEmpty()) {
      settlement.accept(owed.peek());
      owed.poll();
    }
  }

  /**
   * Waits for the outcome of a round for as long as its leader leads: further rounds would only
   * queue behind it. The wait is cut short when a newer leader is ready or the accumulator is
   * closed.
   */
  private ProposalOutcome await(RoundUnderWay round) {
    underWay = round;
    // Checks for events that happened before other threads could see the round.
    if (queue.isClosed()) {
      round.giveUpAfter(CLOSING_PATIENCE);
    }
    leadershipChanged();
    return round.await();
  }

  /** Limits the wait for a round of an older term once a newer leader is ready. */
  private void leadershipChanged() {
    RoundUnderWay round = underWay;
    if (round != null && leadsLaterThan(round.term())) {
      round.giveUpAfter(limits.oldTermPatience());
    }
  }

  private boolean leadsLaterThan(long term) {
    return group.leadership().filter(now -> now.term() > term).isPresent();
  }

  private static void settle(ArrayDeque<PendingItem> owed, ProposalOutcome outcome) {
    switch (outcome) {
      case ProposalOutcome.Applied applied -> {
        @SuppressWarnings("unchecked") // a data group's state is a DataGroupStateMachine
        var results = (List<CommandResult>) applied.result();
        settleAll(owed, item -> item.applied(results));
      }
      case ProposalOutcome.NotAppended notAppended ->
          settleAll(owed, item -> item.notAppended(Reason.NO_LEADER, notAppended.reason()));
      case ProposalOutcome.Unknown unknown ->
          settleAll(owed, item -> item.unknown(unknown.reason()));
    }
  }

  /** Refuses all queued and all later shares; a round in flight still gets an outcome. */
  @Override
  public void close() {
    queue.close();
    deadlines.close();
    RoundUnderWay round = underWay;
    if (round != null) {
      round.giveUpAfter(CLOSING_PATIENCE);
    }
  }

  /**
   * A round that was submitted and whose outcome is not known yet. One thread waits for the
   * outcome; any other thread may end this wait.
   *
   * <p>The wait has no time-out of its own, since a timer would wake another thread in every round.
   * A thread that learns of a reason to give up sets the timer.
   */
  static final class RoundUnderWay {

    private final long term;
    private final CompletableFuture<ProposalOutcome> outcome;

    /**
     * Creates a round that was submitted.
     *
     * @param term the term of the leader that the round was submitted to
     * @param outcome the outcome, which is never an exception; this future is not modified
     */
    RoundUnderWay(long term, CompletableFuture<ProposalOutcome> outcome) {
      this.term = term;
      this.outcome = outcome.copy();
    }

    long term() {
      return term;
    }

    /** Makes the outcome unknown if none arrives within this time. */
    void giveUpAfter(Duration patience) {
      var _ =
          outcome.completeOnTimeout(
              new ProposalOutcome.Unknown("its leader never said what became of it"),
              patience.toNanos(),
              TimeUnit.NANOSECONDS);
    }

    /**
     * Waits for the outcome. An interrupt does not end the wait, since the callers need an outcome.
     */
    ProposalOutcome await() {
      while (true) {
        try {
          return outcome.get();
        } catch (InterruptedException e) {
          LOG.warn("interrupted, and goes on");
        } catch (ExecutionException e) {
          throw new IllegalStateException("a submission never fails by exception", e);
        }
      }
    }
  }

  /**
   * The sizes and times of the rounds of one data group. One thread adds to them; any thread may
   * read them.
   *
   * @param requests the number of shares and commands of each round
   * @param bytes the size of each round's entry
   * @param lingerNanos the time for which each round waited for more requests
   * @param commitNanos the time from each round's submission to its outcome
   */
  public record RoundHistograms(
      Histogram requests, Histogram bytes, Histogram lingerNanos, Histogram commitNanos) {
    /** Creates empty histograms. */
    RoundHistograms() {
      this(
          Histogram.exponential(1, 4, 7),
          Histogram.exponential(256, 4, 8),
          Histogram.ofNanos(),
          Histogram.ofNanos());
    }
  }
}
