package io.ottla.cluster.serving.append;

import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.state.datagroup.CommandResult;
import io.ottla.state.datagroup.DataCommand;
import io.ottla.state.datagroup.DataEntryCodec;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceProgress;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
import io.ottla.storage.record.TestRecords;
import io.ottla.testkit.HangTimeout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A fake replication group in which the test decides the outcome of each proposal. Applied record
 * values are collected in one list per partition.
 */
public final class ScriptedGroup implements ReplicationGroup {
  public final Map<PartitionId, List<String>> values = new ConcurrentHashMap<>();
  public final Set<Integer> missingPartitions = ConcurrentHashMap.newKeySet();
  private final Map<List<Object>, SequenceProgress> sequences = new ConcurrentHashMap<>();
  final AtomicInteger inFlight = new AtomicInteger();
  private final BlockingQueue<Submission> submissions = new LinkedBlockingQueue<>();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile Optional<Leadership> leadership = Optional.of(new Leadership(1, 1));

  /** A submitted entry that the test has yet to complete. */
  public final class Submission {
    public final long term;
    public final ByteBuffer payload;
    private final CompletableFuture<ProposalOutcome> outcome = new CompletableFuture<>();

    private Submission(long term, ByteBuffer payload) {
      this.term = term;
      this.payload = payload;
    }

    public List<DataCommand> commands() {
      try {
        return DataEntryCodec.decode(payload);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    public void succeed() {

      complete(new ProposalOutcome.Applied(1, apply()));
    }

    public void reject() {
      complete(new ProposalOutcome.NotAppended("rejected by the test"));
    }

    public void completeAsUnknown(boolean applied) {
      if (applied) {
        apply();
      }
      complete(new ProposalOutcome.Unknown("lost by the test"));
    }

    private void complete(ProposalOutcome result) {
      inFlight.decrementAndGet();
      outcome.complete(result);
    }

    private List<CommandResult> apply() {
      List<CommandResult> results = new ArrayList<>();
      for (DataCommand command : commands()) {
        results.add(applyCommand(command));
      }
      return results;
    }
  }

  private CommandResult applyCommand(DataCommand command) {
    if (!(command instanceof DataCommand.Append append)) {
      return CommandResult.DONE;
    }
    if (missingPartitions.contains(append.partition())) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    List<String> log =
        values.computeIfAbsent(
            new PartitionId(append.topicId(), append.partition()), _ -> new ArrayList<>());
    long baseOffset = log.size();
    try {
      RecordBatch batch = RecordBatch.wrap(append.batch());
      batch.verifyChecksum();
      if (append.dedupToken().orElse(null) instanceof SequenceDedupToken token) {
        CommandResult duplicate = deduplicate(append, token, baseOffset, batch.recordCount());
        if (duplicate != null) {
          return duplicate;
        }
      }
      for (StoredRecord record : TestRecords.of(batch)) {
        log.add(StandardCharsets.UTF_8.decode(record.value()).toString());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new CommandResult.Appended(baseOffset);
  }

  /**
   * Records the token and returns null if it continues its sequence. Otherwise returns the progress
   * recorded so far.
   */
  private CommandResult deduplicate(
      DataCommand.Append append, SequenceDedupToken token, long baseOffset, int count) {
    List<Object> key =
        List.of(append.topicId(), append.partition(), token.producer(), token.sequence());
    SequenceProgress previous = sequences.get(key);
    Mark currentMark = previous == null ? Mark.START : previous.mark();
    if (!currentMark.equals(token.before())) {
      return new CommandResult.SequenceExists(previous);
    }
    sequences.put(
        key,
        new SequenceProgress(
            token.after(),
            previous == null ? baseOffset : previous.firstOffset(),
            baseOffset + count - 1,
            count + (previous == null ? 0 : previous.count()),
            previous == null ? token.timestampMs() : previous.timestampMs(),
            token.partitioning().count()));
    return null;
  }

  public void setLeadership(Leadership newLeadership) {
    leadership = Optional.ofNullable(newLeadership);
    listeners.forEach(Runnable::run);
  }

  /** Returns the next submission, and fails if none arrives. */
  public Submission next() {
    try {
      Submission next = submissions.poll(HangTimeout.SECONDS, TimeUnit.SECONDS);
      if (next == null) {
        throw new AssertionError("no entry was submitted");
      }
      return next;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** Returns the next submission, or null on timeout. */
  public Submission poll(long timeoutMillis) throws InterruptedException {
    return submissions.poll(timeoutMillis, TimeUnit.MILLISECONDS);
  }

  public boolean isIdle() {
    return submissions.isEmpty();
  }

  @Override
  public int number() {
    return 1;
  }

  @Override
  public Optional<Leadership> leadership() {
    return leadership;
  }

  @Override
  public CompletableFuture<ProposalOutcome> submit(long term, ByteBuffer payload) {
    inFlight.incrementAndGet();
    Submission entry = new Submission(term, payload);
    submissions.add(entry);
    return entry.outcome;
  }

  @Override
  public void onLeadershipChange(Runnable listener) {
    listeners.add(listener);
  }
}
