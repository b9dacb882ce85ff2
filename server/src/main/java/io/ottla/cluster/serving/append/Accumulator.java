package io.ottla.cluster.serving.append;

import io.ottla.cluster.serving.append.PartitionAppend.Events;
import io.ottla.cluster.serving.append.PartitionAppend.PrebuiltBatch;
import io.ottla.cluster.serving.append.TakeSource.Take;
import io.ottla.platform.concurrent.Loop;
import io.ottla.platform.metrics.Histogram;
import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.Leadership;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.CommandResult.Reason;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.datagroup.LeaderReplica;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.storage.record.DecodedSize;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Batches concurrent appends to one data group into proposals (group commit). A proposal is one
 * Raft entry, and at most one is in flight. Thread-safe.
 *
 * <p>{@code /health/ready} reports a data group whose proposal takes more than ten seconds, or
 * whose sender thread has terminated.
 *
 * <h2>Invariants</h2>
 *
 * An append is first queued, then in flight, then completed. It can be withdrawn only while queued.
 * It completes as not appended only if it was never submitted or the group reports that outcome.
 * Every proposal completes all its appends, even on failure, before the next one starts.
 *
 * <h2>Threads</h2>
 *
 * Callers enqueue and wait; large appends are compressed on the calling thread. A virtual sender
 * thread builds and submits proposals and wakes the callers, and it survives any failure. A second
 * thread wakes callers whose deadlines are near ({@link DeadlineTimer}). The shared state is in the
 * {@link AppendQueue}, whose lock is never held while building a batch or submitting a proposal.
 *
 * <h2>Limits</h2>
 *
 * When the queue reaches {@link AccumulatorLimits#maxQueuedBytes}, further appends are rejected, or
 * block if they use {@link #enqueueBlocking}.
 */
public final class Accumulator implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Accumulator.class);
  static final String CLOSING_MESSAGE = "the cluster is closing";

  /** How long to wait for the in-flight proposal after the accumulator is closed. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

  /** How long to wait for the result of control commands. */
  private static final Duration CONTROL_TIMEOUT = Duration.ofSeconds(30);

  /** How long {@linkplain #submitDeferred deferred commands} wait for a proposal to share. */
  public static final Duration MAX_DEFERRAL = Duration.ofMillis(200);

  private final ReplicationGroup group;
  private final AccumulatorLimits limits;
  private final AppendQueue queue;
  private final Linger linger;
  private final ProposalHistograms histograms = new ProposalHistograms();
  private final Loop loop;
  private final DeadlineTimer deadlineTimer;
  private volatile TakeSource takeSource = _ -> List.of();
  private volatile Function<List<DataCommand>, Map<Integer, CommandResult>> idCheck = _ -> Map.of();

  /**
   * The {@link System#nanoTime} at which the current proposal started, or null if there is none.
   */
  private volatile @Nullable Long proposalStartNanos;

  /** The submitted proposal whose outcome is pending, or null if there is none. */
  private volatile @Nullable InFlightProposal inFlight;

  private Accumulator(ReplicationGroup group, AccumulatorLimits limits) {
    this.group = group;
    this.limits = limits;
    this.linger = new Linger(limits.maxLinger().toNanos());
    this.loop = Loop.create(Thread.ofVirtual(), "accumulator-" + group.number(), this::runOnce);
    this.queue = new AppendQueue(limits, loop::unpark);
    this.deadlineTimer =
        new DeadlineTimer("append-deadlines-" + group.number(), queue::incompleteItems);
  }

  /** Creates an accumulator and starts its threads, which run until it is closed. */
  public static Accumulator start(ReplicationGroup group, AccumulatorLimits limits) {
    Accumulator accumulator = new Accumulator(group, limits);
    group.onLeadershipChange(accumulator::onLeadershipChange);
    group.onLeadershipChange(accumulator::wake);
    accumulator.loop.start();
    accumulator.deadlineTimer.start();
    return accumulator;
  }

  /** Returns whether any appends or commands are queued for the next proposal. */
  public boolean hasQueued() {
    return queue.size() > 0;
  }

  /** Sets the source of the takes that are added to proposals. */
  public void setTakeSource(TakeSource source) {
    takeSource = source;
  }

  /** Sets what looks up the event ids of each proposal; see {@link LeaderReplica#checkIds}. */
  public void setIdCheck(Function<List<DataCommand>, Map<Integer, CommandResult>> check) {
    idCheck = check;
  }

  /** Makes the sender thread call the {@link TakeSource}. Never blocks. */
  public void wake() {
    queue.wake();
  }

  DeadlineTimer deadlineTimer() {
    return deadlineTimer;
  }

  /**
   * Builds and compresses a batch on the calling thread, for callers that create their own command.
   * The events must {@linkplain Events#fitInBatch fit in a batch}. Compression is always tried,
   * because the command may have to hold other batches too.
   */
  public ByteBuffer buildBatch(Events events) {
    return BatchBuilders.build(events, 0);
  }

  /** Prepares and enqueues an append, without waiting for its result. */
  public PendingAppend append(PartitionAppend append) {
    PendingAppend pending = prepare(append);
    if (!pending.isDone()) {
      enqueue(List.of(pending));
    }
    return pending;
  }

  /**
   * Prepares an append for {@link #enqueue}. If the events are large, or have a dedup token or
   * delays, their batch is built and compressed on the calling thread. Prebuilt batches are used as
   * is.
   *
   * @return the pending append, already completed with {@code TOO_LARGE} if it exceeds the size
   *     limit
   */
  public PendingAppend prepare(PartitionAppend append) {
    return switch (append.payload()) {
      case Events events -> prepare(append, events);
      case PrebuiltBatch(ByteBuffer batch, _) -> prepare(append, batch, idAndDelayBytes(append));
    };
  }

  private PendingAppend prepare(PartitionAppend append, Events events) {
    long recordsBytes = BatchBuilders.estimateSizeBytes(events.events());
    // Small appends are within the limit even when they are merged; see DecodedSize.
    if (recordsBytes >= AccumulatorLimits.SEPARATE_BATCH_BYTES && !events.fitInBatch()) {
      return rejectTooLarge(append, DecodedSize.NEW_RECORDS_LIMIT);
    }
    if (recordsBytes < AccumulatorLimits.SEPARATE_BATCH_BYTES
        && append.dedupToken().isEmpty()
        && append.delays().isEmpty()) {
      return newPendingAppend(append, (int) recordsBytes, null);
    }
    int otherBytes = idAndDelayBytes(append);
    return prepare(
        append, BatchBuilders.build(events, limits.maxAppendBytes() - otherBytes), otherBytes);
  }

  private static int idAndDelayBytes(PartitionAppend append) {
    int idBytes =
        append.dedupToken().orElse(null) instanceof IdDedupToken ids ? ids.sizeBytes() : 0;
    return idBytes + DataEntryCodec.sizeBytes(append.delays());
  }

  private PendingAppend prepare(PartitionAppend append, ByteBuffer batch, int otherBytes) {
    int sizeBytes = batch.remaining() + otherBytes;
    return sizeBytes > limits.maxAppendBytes()
        ? rejectTooLarge(append, limits.maxAppendBytes() + " bytes after compression")
        : newPendingAppend(append, sizeBytes, batch);
  }

  private PendingAppend newPendingAppend(
      PartitionAppend append, int sizeBytes, @Nullable ByteBuffer batch) {
    return new PendingAppend(
        this, append, sizeBytes + AccumulatorLimits.COMMAND_OVERHEAD_BYTES, batch);
  }

  /**
   * Enqueues prepared appends, into the same proposal if they fit. Never blocks; use {@link
   * PendingAppend#await} to get each result. An append may be enqueued again if it was not
   * appended, or if its outcome is unknown and it has a dedup token.
   */
  public void enqueue(List<PendingAppend> appends) {
    for (int i = 0; i < appends.size(); i++) {
      appends.get(i).reset();
    }
    queue.add(appends);
  }

  /**
   * Like {@link #enqueue}, but blocks while the queue is full. Blocked callers are admitted in FIFO
   * order.
   *
   * @param deadlineNanos the {@link System#nanoTime} at which appends that are still blocked are
   *     rejected
   * @throws InterruptedException if interrupted while blocked; the remaining appends are then
   *     neither enqueued nor completed
   */
  public void enqueueBlocking(List<PendingAppend> appends, long deadlineNanos)
      throws InterruptedException {
    for (int i = 0; i < appends.size(); i++) {
      appends.get(i).reset();
    }
    queue.addBlocking(appends, deadlineNanos);
  }

  private PendingAppend rejectTooLarge(PartitionAppend append, String limit) {
    PendingAppend rejected = new PendingAppend(this, append, 0, null);
    rejected.completeNotAppended(
        Reason.TOO_LARGE,
        "the events for partition " + append.partition() + " exceed the limit of " + limit);
    return rejected;
  }

  /**
   * Enqueues control commands to be applied in the same entry. If the state machine rejects some of
   * them, the result is the first error, and the others still take effect. At most one may be a
   * queue or transaction command, which yields its own result.
   *
   * @throws IllegalStateException if the commands together exceed the maximum append size
   */
  public CompletableFuture<CommandResult> submit(List<? extends DataCommand> commands) {
    return enqueueControl(commands).future();
  }

  /**
   * Like {@link #submit}, but waits up to 30 seconds for the result. Commands that are still queued
   * after that time are withdrawn.
   */
  public CommandResult submitAndAwait(List<? extends DataCommand> commands) {
    PendingControl pending = enqueueControl(commands);
    return pending.await(CONTROL_TIMEOUT, deadlineTimer, () -> withdraw(pending));
  }

  /**
   * Like {@link #submitAndAwait}, but causes no proposal for up to {@link #MAX_DEFERRAL}. The
   * commands are applied before all that are submitted later.
   *
   * @param mayDefer tested once the commands are queued. Whoever makes it false after that should
   *     call {@link #flushDeferred}
   */
  public CommandResult submitDeferred(
      List<? extends DataCommand> commands, BooleanSupplier mayDefer) {
    PendingControl pending = newControl(commands);
    queue.addDeferred(pending);
    if (!mayDefer.getAsBoolean() || !pending.completesWithin(MAX_DEFERRAL)) {
      flushDeferred();
    }
    return pending.await(CONTROL_TIMEOUT, deadlineTimer, () -> withdraw(pending));
  }

  /** Proposes the deferred commands now. Never blocks. */
  public void flushDeferred() {
    queue.flushDeferred();
  }

  /**
   * Like {@link #submitAndAwait}, but appends the commands only in the given leader term.
   *
   * @return the outcome, which holds a list with one result per command if they were applied
   */
  public ProposalOutcome submitInTerm(long term, List<DataCommand> commands) {
    PendingControl pending = new PendingControl(commands, OptionalLong.of(term));
    queue.add(List.of(pending));
    return switch (pending.await(CONTROL_TIMEOUT, deadlineTimer, () -> withdraw(pending))) {
      case CommandResult.Unknown(String detail) -> new ProposalOutcome.Unknown(detail);
      case CommandResult.NotAppended(_, String detail) when pending.commandResults().isEmpty() ->
          new ProposalOutcome.NotAppended(detail);
      default -> new ProposalOutcome.Applied(-1, pending.commandResults());
    };
  }

  private PendingControl enqueueControl(List<? extends DataCommand> commands) {
    PendingControl pending = newControl(commands);
    queue.add(List.of(pending));
    return pending;
  }

  private PendingControl newControl(List<? extends DataCommand> commands) {
    PendingControl pending = new PendingControl(commands, OptionalLong.empty());
    if (pending.sizeBytes() > limits.maxAppendBytes() + AccumulatorLimits.COMMAND_OVERHEAD_BYTES) {
      throw new IllegalStateException(
          "commands exceed the maximum append size: count=" + commands.size());
    }
    return pending;
  }

  /**
   * Returns the age of the current proposal, or zero if there is none. A proposal normally takes
   * milliseconds, so an age of many seconds means that writes to the group are stalled.
   */
  public Duration proposalAge() {
    Long startNanos = proposalStartNanos;
    return startNanos == null ? Duration.ZERO : Duration.ofNanos(System.nanoTime() - startNanos);
  }

  /** Returns the size and latency histograms of all proposals so far. */
  public ProposalHistograms histograms() {
    return histograms;
  }

  /** Returns whether the sender thread is alive. */
  public boolean isAlive() {
    return loop.isAlive();
  }

  /** Removes an item from the queue. Returns false if it is no longer queued. */
  boolean withdraw(PendingItem pending) {
    return queue.withdraw(pending);
  }

  /**
   * Sends one proposal, unless there is nothing to propose. Returns false once the accumulator is
   * closed and its queue is empty.
   */
  private boolean runOnce() {
    if (queue.awaitAny()) {
      sendQueued();
    } else if (!queue.isClosed()) {
      sendTakes();
    }
    return hasQueued() || !queue.isClosed();
  }

  private void sendQueued() {
    linger();
    AppendQueue.Drained drained = queue.drain();
    long startNanos = System.nanoTime();
    send(drained.items(), takeSource);
    // Only callers that cause proposals are worth waiting for.
    int callers = drained.items().size() - drained.deferredCount();
    linger.onProposalCompleted(callers, queue.size(), System.nanoTime() - startNanos);
  }

  /** Items that arrive meanwhile stay queued, because one may be the withdrawal of such a take. */
  private void sendTakes() {
    long term = group.leadership().map(Leadership::term).orElse(-1L);
    List<Take> takes = takeSource.takesAfter(List.of());
    if (!takes.isEmpty()) {
      List<PendingItem> items = new ArrayList<>(queue.drainDeferred());
      takes.forEach(take -> items.add(toItem(take, term)));
      send(items, _ -> List.of());
    }
  }

  /** A take is never forwarded to a later leader, which may have applied its withdrawal. */
  private static PendingControl toItem(Take take, long term) {
    var command = new DataCommand.OfQueue(take.key(), take.command());
    var item = new PendingControl(List.of(command), OptionalLong.of(term));
    var _ = item.future().thenAccept(take.onResult());
    return item;
  }

  private void linger() {
    int target = linger.targetCount();
    if (target > 1) {
      long startNanos = System.nanoTime();
      queue.await(target, linger.timeoutNanos());
      histograms.lingerNanos().addSince(startNanos);
    } else {
      histograms.lingerNanos().add(0);
    }
  }

  /** Sends the items as one proposal and completes each exactly once, even on failure. */
  private void send(List<PendingItem> items, TakeSource takes) {
    // Track the incomplete items separately: once an item is completed, its caller may enqueue it
    // again at any time.
    ArrayDeque<PendingItem> remaining = new ArrayDeque<>(items);
    boolean[] submitted = new boolean[1];
    proposalStartNanos = System.nanoTime();
    try {
      propose(remaining, takes, submitted);
    } catch (RuntimeException | Error e) {
      // Before submission, nothing can have been appended. After it, the outcome is unknown.
      completeAll(
          remaining,
          submitted[0]
              ? item -> item.completeUnknown("an internal error")
              : item -> item.completeNotAppended(Reason.FAILED, "an internal error"));
      LOG.error("proposal failed: group={} items={}", group.number(), items.size(), e);
    } finally {
      proposalStartNanos = null;
      inFlight = null;
      queue.clearInFlight();
      queue.wake(); // The proposal may have left jobs due.
    }
  }

  private void propose(ArrayDeque<PendingItem> remaining, TakeSource takes, boolean[] submitted) {
    Optional<Leadership> leadership = group.leadership();
    if (leadership.isEmpty()) {
      completeAll(
          remaining,
          item ->
              item.completeNotAppended(Reason.NO_LEADER, "the partition has no reachable leader"));
      return;
    }
    long term = leadership.get().term();
    rejectTermMismatches(term, remaining);
    if (remaining.isEmpty()) {
      return;
    }
    List<DataCommand> commands = ProposalBuilder.build(List.copyOf(remaining));
    Map<Integer, CommandResult> knownResults = idCheck.apply(commands);
    for (Take take : takes.takesAfter(commands)) {
      PendingControl item = toItem(take, term);
      remaining.add(item);
      item.setCommandIndex(commands.size());
      commands.addAll(item.commands());
    }
    ByteBuffer payload = DataEntryCodec.encode(commands);
    histograms.requests().add(remaining.size());
    histograms.bytes().add(payload.remaining());
    submitted[0] = true;
    long startNanos = System.nanoTime();
    ProposalOutcome outcome =
        await(new InFlightProposal(term, group.submitBlocking(term, payload)));
    histograms.commitNanos().addSince(startNanos);
    complete(remaining, outcome, knownResults);
  }

  /** Rejects the items that require a different term, preserving the order of the others. */
  private static void rejectTermMismatches(long term, ArrayDeque<PendingItem> remaining) {
    for (int left = remaining.size(); left > 0; left--) {
      if (remaining.peek().acceptsTerm(term)) {
        remaining.add(remaining.poll());
      } else {
        remaining.peek().completeNotAppended(Reason.TERM_CHANGED, "the leader has changed");
        remaining.poll();
      }
    }
  }

  private static void completeAll(
      ArrayDeque<PendingItem> remaining, Consumer<PendingItem> completion) {
    while (!remaining.isEmpty()) {
      completion.accept(remaining.peek());
      remaining.poll();
    }
  }

  /**
   * Waits for the outcome of a proposal. There is normally no timeout, because later proposals
   * could not commit before this one anyway. A timeout starts only when a newer leader is ready or
   * the accumulator is closed.
   */
  private ProposalOutcome await(InFlightProposal proposal) {
    inFlight = proposal;
    // Handle a close or leadership change that happened before the proposal was visible to other
    // threads.
    if (queue.isClosed()) {
      proposal.expireAfter(CLOSE_TIMEOUT);
    }
    onLeadershipChange();
    return proposal.await();
  }

  /** Starts the timeout of the in-flight proposal if a leader with a higher term is ready. */
  private void onLeadershipChange() {
    InFlightProposal proposal = inFlight;
    if (proposal != null && hasLeaderNewerThan(proposal.term())) {
      proposal.expireAfter(limits.oldTermTimeout());
    }
  }

  private boolean hasLeaderNewerThan(long term) {
    return group.leadership().filter(current -> current.term() > term).isPresent();
  }

  private static void complete(
      ArrayDeque<PendingItem> remaining,
      ProposalOutcome outcome,
      Map<Integer, CommandResult> knownResults) {
    switch (outcome) {
      case ProposalOutcome.Applied applied -> {
        @SuppressWarnings("unchecked") // a data group's state is a DataGroupStateMachine
        var results = new ArrayList<>((List<CommandResult>) applied.result());
        knownResults.forEach(results::set);
        completeAll(remaining, item -> item.completeApplied(results));
      }
      case ProposalOutcome.NotAppended notAppended ->
          completeAll(
              remaining, item -> item.completeNotAppended(Reason.NO_LEADER, notAppended.reason()));
      case ProposalOutcome.Unknown unknown ->
          completeAll(remaining, item -> item.completeUnknown(unknown.reason()));
    }
  }

  /** Rejects all queued and future appends. An in-flight proposal still completes. */
  @Override
  public void close() {
    queue.close();
    deadlineTimer.close();
    InFlightProposal proposal = inFlight;
    if (proposal != null) {
      proposal.expireAfter(CLOSE_TIMEOUT);
    }
  }

  /**
   * A submitted proposal whose outcome is pending. One thread waits for the outcome, and any thread
   * may set a timeout.
   *
   * <p>There is no timeout by default, because scheduling one would wake a timer thread for every
   * proposal.
   */
  static final class InFlightProposal {

    private final long term;
    private final CompletableFuture<ProposalOutcome> outcome;

    /**
     * Wraps the future of a submitted proposal.
     *
     * @param term the leader term in which the proposal was submitted
     * @param outcome a future that never completes exceptionally; it is copied, not modified
     */
    InFlightProposal(long term, CompletableFuture<ProposalOutcome> outcome) {
      this.term = term;
      this.outcome = outcome.copy();
    }

    long term() {
      return term;
    }

    /** Completes the proposal with an unknown outcome unless it completes within the timeout. */
    void expireAfter(Duration timeout) {
      var _ =
          outcome.completeOnTimeout(
              new ProposalOutcome.Unknown("the leader did not report the outcome in time"),
              timeout.toNanos(),
              TimeUnit.NANOSECONDS);
    }

    /** Waits uninterruptibly for the outcome, because the callers must receive a result. */
    ProposalOutcome await() {
      while (true) {
        try {
          return outcome.get();
        } catch (InterruptedException e) {
          LOG.warn("ignoring interrupt while waiting for a proposal");
        } catch (ExecutionException e) {
          throw new IllegalStateException("proposal future must not complete exceptionally", e);
        }
      }
    }
  }

  /**
   * Size and latency histograms of one data group's proposals. Updated by the sender thread and
   * readable by any thread.
   *
   * @param requests the number of appends and control requests per proposal
   * @param bytes the payload size of each proposal
   * @param lingerNanos the time that each proposal waited for more requests
   * @param commitNanos the time from submission to outcome
   */
  public record ProposalHistograms(
      Histogram requests, Histogram bytes, Histogram lingerNanos, Histogram commitNanos) {
    /** Creates empty histograms. */
    ProposalHistograms() {
      this(
          Histogram.exponential(1, 4, 7),
          Histogram.exponential(256, 4, 8),
          Histogram.ofNanos(),
          Histogram.ofNanos());
    }
  }
}
