package io.ottla.cluster.append;

import io.ottla.replication.api.ReplicationGroup;
import io.ottla.replication.api.ReplicationGroup.ProposalOutcome;
import io.ottla.state.partition.CommandResult;
import io.ottla.state.partition.DataCommand;
import io.ottla.state.partition.DataEntryCodec;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.Mark;
import io.ottla.state.producer.SequenceProgress;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.StoredRecord;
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

/** A group whose outcomes the test decides; what is applied goes to lists of values. */
public final class ScriptedGroup implements ReplicationGroup {
  public final Map<PartitionId, List<String>> values = new ConcurrentHashMap<>();
  public final Set<Integer> missing = ConcurrentHashMap.newKeySet();
  private final Map<List<Object>, SequenceProgress> sequences = new ConcurrentHashMap<>();
  final AtomicInteger inFlight = new AtomicInteger();
  private final BlockingQueue<Submitted> submitted = new LinkedBlockingQueue<>();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private volatile Optional<Leadership> leadership = Optional.of(new Leadership(1, 1));

  /** An entry that waits for its outcome. */
  public final class Submitted {
    public final long term;
    public final ByteBuffer payload;
    private final CompletableFuture<ProposalOutcome> outcome = new CompletableFuture<>();

    private Submitted(long term, ByteBuffer payload) {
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

    public void refuse() {
      complete(new ProposalOutcome.NotAppended("refused by the test"));
    }

    public void loseTrack(boolean applied) {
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
        results.add(applyTo(command));
      }
      return results;
    }
  }

  private CommandResult applyTo(DataCommand command) {
    if (!(command instanceof DataCommand.Append append)) {
      return CommandResult.DONE;
    }
    if (missing.contains(append.partition())) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    List<String> log =
        values.computeIfAbsent(
            new PartitionId(append.topicId(), append.partition()), _ -> new ArrayList<>());
    long baseOffset = log.size();
    try {
      RecordBatch batch = RecordBatch.wrap(append.batch());
      batch.verifyChecksum();
      if (append.dedupToken().orElse(null) instanceof SequenceDedupToken claim) {
        CommandResult known = claim(append, claim, baseOffset, batch.recordCount());
        if (known != null) {
          return known;
        }
      }
      for (StoredRecord record : batch.records()) {
        log.add(StandardCharsets.UTF_8.decode(record.value()).toString());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return new CommandResult.Appended(baseOffset);
  }

  /** Null if the claim is good; it is remembered then. */
  private CommandResult claim(
      DataCommand.Append append, SequenceDedupToken claim, long baseOffset, int count) {
    List<Object> sequence =
        List.of(append.topicId(), append.partition(), claim.producer(), claim.sequence());
    SequenceProgress before = sequences.get(sequence);
    Mark now = before == null ? Mark.START : before.mark();
    if (!now.equals(claim.before())) {
      return new CommandResult.SequenceExists(before);
    }
    sequences.put(
        sequence,
        new SequenceProgress(
            claim.after(),
            before == null ? baseOffset : before.firstOffset(),
            baseOffset + count - 1,
            count + (before == null ? 0 : before.count()),
            before == null ? claim.timestampMs() : before.timestampMs()));
    return null;
  }

  public void lead(Leadership newLeadership) {
    leadership = Optional.ofNullable(newLeadership);
    listeners.forEach(Runnable::run);
  }

  /** The next entry; fails if none comes. */
  public Submitted next() {
    try {
      Submitted next = submitted.poll(10, TimeUnit.SECONDS);
      if (next == null) {
        throw new AssertionError("no entry was submitted");
      }
      return next;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** The next entry, or null after a while. */
  public Submitted nextWithin(long millis) throws InterruptedException {
    return submitted.poll(millis, TimeUnit.MILLISECONDS);
  }

  public boolean isIdle() {
    return submitted.isEmpty();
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
    Submitted entry = new Submitted(term, payload);
    submitted.add(entry);
    return entry.outcome;
  }

  @Override
  public void onLeadershipChange(Runnable listener) {
    listeners.add(listener);
  }
}
