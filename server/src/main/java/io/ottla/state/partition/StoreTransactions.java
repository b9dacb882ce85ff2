package io.ottla.state.partition;

import static io.ottla.state.transaction.TransactionResult.BUSY;
import static io.ottla.state.transaction.TransactionResult.DONE;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.replication.api.Entry;
import io.ottla.state.partition.DataCommand.OfQueue;
import io.ottla.state.partition.DataCommand.OfTransaction;
import io.ottla.state.producer.ProducerMemory;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.transaction.OpenTransactions;
import io.ottla.state.transaction.OpenTransactions.FirstWrite;
import io.ottla.state.transaction.OpenTransactions.HeldOffsets;
import io.ottla.state.transaction.OpenTransactions.OpenTransaction;
import io.ottla.state.transaction.OpenTransactions.SavedOpen;
import io.ottla.state.transaction.TransactionCodec;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.EndTransaction;
import io.ottla.state.transaction.TransactionCommand.ForgetIdle;
import io.ottla.state.transaction.TransactionCommand.HoldOffsets;
import io.ottla.state.transaction.TransactionCommand.KeepParts;
import io.ottla.state.transaction.TransactionCommand.PartsKept;
import io.ottla.state.transaction.TransactionCommand.PauseCommits;
import io.ottla.state.transaction.TransactionCommand.Promise;
import io.ottla.state.transaction.TransactionCommand.TakeStep;
import io.ottla.state.transaction.TransactionOutbox;
import io.ottla.state.transaction.TransactionOutbox.OwedPart;
import io.ottla.state.transaction.TransactionOutbox.PromisedPart;
import io.ottla.state.transaction.TransactionOutbox.SavedPromises;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep.Finish;
import io.ottla.state.transaction.TransactionTable;
import io.ottla.state.transaction.TransactionalId;
import io.ottla.storage.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link TransactionCommand}s to a store. Only the apply thread calls the package-private
 * methods and those of {@link StateComponent}. Any thread may call the others.
 *
 * <p>Always true: what comes for a partition that a split has given away is promised on to the
 * children. It counts as kept only when they have it.
 */
public final class StoreTransactions implements StateComponent {
  private static final int ABORTED_RANGE_BYTES = 80;
  private static final CommandResult NOT_YET =
      new CommandResult.NotAppended(
          CommandResult.Reason.OVERLOADED,
          "the producer's last transaction has not ended here yet");

  private final int group;
  private final DataGroupStateMachine store;
  private final ProducerMemory.StoreMemory memory;
  private final TransactionOutbox promises = new TransactionOutbox();
  private final TransactionTable table = new TransactionTable();
  private final OpenTransactions open = new OpenTransactions();

  /** The size of the split that has made each child of this group, by its number. */
  private final SortedMap<Integer, Integer> children = new TreeMap<>();

  private final StoreProducers producers;
  private volatile boolean isUsed;
  private volatile long pausedUntilMs;
  private long abortedRanges;
  private long countedBytes;

  /** The section of a checkpoint. */
  record SavedTransactions(
      @JsonProperty("promises") SavedPromises promises,
      @JsonProperty("ids") List<TransactionalId> ids,
      @JsonProperty("open") SavedOpen open,
      @JsonProperty("children") SortedMap<Integer, Integer> children,
      @JsonProperty("pausedUntilMs") long pausedUntilMs,
      @JsonProperty("sequences") ByteBuffer sequences) {}

  StoreTransactions(
      int group,
      DataGroupStateMachine store,
      StoreProducers producers,
      ProducerMemory.StoreMemory memory) {
    this.group = group;
    this.store = store;
    this.producers = producers;
    this.memory = memory;
  }

  public TransactionOutbox promises() {
    return promises;
  }

  public TransactionTable table() {
    return table;
  }

  public OpenTransactions open() {
    return open;
  }

  /**
   * Returns whether the group has had a transaction or a split. Until then, older builds can read
   * its files.
   */
  public boolean isUsed() {
    return isUsed;
  }

  public boolean hasMemory() {
    return !memory.isFull();
  }

  /** Returns whether the memory allows a promise of this producer. */
  public boolean hasMemoryFor(ProducerKey producer) {
    return hasMemory() || producers.hasPromised(producer);
  }

  /**
   * Returns what would become of a promise with this claim at this time, whatever its parts are.
   */
  public TransactionResult judge(Optional<SequenceDedupToken> claim, long nowMs) {
    TransactionResult verdict = claim.map(producers::judgePromise).orElse(DONE);
    return verdict == DONE && nowMs < pausedUntilMs ? BUSY : verdict;
  }

  CommandResult apply(OfTransaction command, Entry entry) throws IOException {
    isUsed = true;
    CommandResult outcome = CommandResult.DONE;
    switch (TransactionCodec.read(command.change(), TransactionCommand.class)) {
      case Promise promise -> outcome = new CommandResult.Ruled(promise(promise, entry));
      case KeepParts keep -> outcome = keep(keep, entry);
      case PartsKept kept -> promises.strike(kept.group(), kept.upTo());
      case PauseCommits pause ->
          pausedUntilMs = pause.durationMs() == 0 ? 0 : entry.appendTimeMs() + pause.durationMs();
      case TakeStep step -> outcome = step(step, entry);
      case HoldOffsets hold -> outcome = hold(hold);
      case EndTransaction end -> end(end, entry);
      case ForgetIdle forget -> {
        table.forgetIdle(forget.beforeMs());
        open.forgetIdle(forget.beforeMs());
      }
    }
    countMemory();
    return outcome;
  }

  private TransactionResult promise(Promise promise, Entry entry) throws IOException {
    TransactionResult verdict = judge(promise.claim(), entry.appendTimeMs());
    for (PromisedPart part : promise.parts()) {
      if (verdict == DONE
          && part.group() == group
          && DataEntryCodec.decode(part.commands()).getFirst() instanceof OfQueue accept) {
        verdict = judgeLeases(accept);
      }
    }
    if (verdict == DONE) {
      promise.claim().ifPresent(claim -> producers.promised(claim, entry.appendTimeMs()));
      for (PromisedPart part : promise.parts()) {
        applyOrOwe(part, entry);
      }
    }
    return verdict;
  }

  private TransactionResult judgeLeases(OfQueue accept) throws IOException {
    var work = (QueueCommand.Work) QueueCommand.read(accept.change());
    return store
        .lookAtQueue(
            new QueueKey(accept.topicId(), accept.partition(), accept.source()),
            work.rules(),
            0,
            state -> {
              if (work.acks().stream().allMatch(state::awaitsAll)) {
                return DONE;
              }
              return work.acks().stream().allMatch(state::isFinished)
                  ? TransactionResult.ALREADY_COMMITTED
                  : TransactionResult.LEASE_LOST;
            })
        .orElse(BUSY);
  }

  private CommandResult keep(KeepParts keep, Entry entry) throws IOException {
    for (OwedPart owed : keep.parts()) {
      if (promises.keeps(keep.home(), owed.number())) {
        applyOrOwe(owed.part(), entry);
      }
    }
    return promises.isPassingOn() ? new CommandResult.Ruled(BUSY) : CommandResult.DONE;
  }

  private void applyOrOwe(PromisedPart part, Entry entry) throws IOException {
    if (part.group() != group) {
      promises.owe(part, entry, false);
      return;
    }
    List<DataCommand> missed = new ArrayList<>();
    for (DataCommand command : DataEntryCodec.decode(part.commands())) {
      if (store.apply(command, entry, 0).equals(CommandResult.NO_SUCH_PARTITION)) {
        missed.add(command);
      }
    }
    passOn(missed, part.groups(), entry);
  }

  /**
   * Promises commands to the children that were made since the cluster had so many groups. A
   * deleted topic is at none of them.
   */
  private void passOn(List<DataCommand> commands, int groups, Entry entry) {
    children.forEach(
        (child, size) -> {
          if (size > groups && !commands.isEmpty()) {
            promises.owe(
                new PromisedPart(child, size, DataEntryCodec.encode(commands)), entry, true);
          }
        });
  }

  private CommandResult step(TakeStep change, Entry entry) throws IOException {
    boolean commits = change.step() instanceof Finish finish && finish.commits();
    if (commits && entry.appendTimeMs() < pausedUntilMs) {
      return new CommandResult.Ruled(BUSY);
    }
    TransactionalId before = table.find(change.name()).orElse(null);
    TransactionResult verdict = table.apply(change, entry.appendTimeMs());
    Optional<TransactionalId> after = table.find(change.name());
    if (before != null && before.hasOpen() && !after.orElseThrow().hasOpen()) {
      ByteBuffer end =
          DataEntryCodec.encode(
              List.of(
                  OfTransaction.of(
                      new EndTransaction(
                          before.producer().producerId(), before.number(), commits))));
      for (int joined : before.groups()) {
        applyOrOwe(new PromisedPart(joined, PromisedPart.ANY_GROUPS, end), entry);
      }
    }
    return new CommandResult.Ruled(verdict, after);
  }

  /**
   * Takes a batch into the transaction of this number, right before it is appended. Returns null,
   * or why it must not be appended.
   */
  @Nullable CommandResult admit(PartitionReplica replica, RecordBatch batch, long number) {
    isUsed = true;
    TransactionResult verdict = open.judge(batch.producerId(), number);
    if (verdict != DONE) {
      return verdict == BUSY ? NOT_YET : CommandResult.PRODUCER_FENCED;
    }
    if (replica.log().transactions().begin(batch.producerId(), replica.endOffset())) {
      open.put(
          opened(new ProducerKey(batch.producerId(), batch.producerEpoch()), number)
              .with(new FirstWrite(replica.topicId(), replica.partition(), replica.endOffset())));
    }
    return null;
  }

  private CommandResult hold(HoldOffsets hold) {
    TransactionResult verdict = open.judge(hold.producer().producerId(), hold.number());
    if (verdict != DONE) {
      return new CommandResult.Ruled(verdict);
    }
    open.put(opened(hold.producer(), hold.number()).with(hold.offsets()));
    return CommandResult.DONE;
  }

  private OpenTransaction opened(ProducerKey producer, long number) {
    return open.of(producer.producerId())
        .orElseGet(
            () ->
                new OpenTransaction(producer, number, store.seeds().size(), List.of(), List.of()));
  }

  /**
   * Offsets are appended before they cease to be held, so nobody takes the older ones for stable.
   */
  private void end(EndTransaction end, Entry entry) throws IOException {
    OpenTransaction ended = open.of(end.producerId()).orElse(null);
    if (ended != null && ended.number() == end.number()) {
      ended
          .writes()
          .forEach(write -> store.endTransaction(write.topicId(), write.partition(), end));
      for (HeldOffsets offsets : end.commits() ? ended.held() : List.<HeldOffsets>of()) {
        applyOrOwe(new PromisedPart(group, PromisedPart.ANY_GROUPS, offsets.commands()), entry);
      }
      passOn(List.of(OfTransaction.of(end)), ended.groups(), entry);
    }
    open.end(end.producerId(), end.number(), entry.appendTimeMs());
  }

  @Override
  public Tag tag() {
    return Tag.TRANSACTIONS;
  }

  /**
   * Returns the section with which a child begins: the open transactions, without their offsets.
   */
  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    isUsed = true;
    children.put(child, groupCount);
    var inherited =
        open.all().stream()
            .map(
                one ->
                    new OpenTransaction(
                        one.producer(), one.number(), groupCount, one.writes(), List.of()))
            .toList();
    return TransactionCodec.write(
        new SavedTransactions(
            new TransactionOutbox().save(),
            List.of(),
            new SavedOpen(inherited, new TreeMap<>()),
            new TreeMap<>(),
            pausedUntilMs,
            ByteBuffer.allocate(0)));
  }

  /**
   * Returns the section of a checkpoint, which another thread may write. It has no bytes unless
   * {@link #isUsed}.
   */
  @Override
  public Supplier<byte[]> capture() {
    if (!isUsed) {
      return () -> new byte[0];
    }
    abortedRanges =
        store.partitions().stream().mapToLong(one -> one.log().transactions().abortedCount()).sum();
    countMemory();
    var saved =
        new SavedTransactions(
            promises.save(),
            table.all(),
            open.save(),
            new TreeMap<>(children),
            pausedUntilMs,
            producers.savePromised());
    return () -> TransactionCodec.write(saved);
  }

  @Override
  public void restore(byte[] section) throws IOException {
    isUsed = section.length > 0;
    if (isUsed) {
      SavedTransactions saved =
          TransactionCodec.read(ByteBuffer.wrap(section), SavedTransactions.class);
      promises.restore(saved.promises());
      table.restore(saved.ids());
      open.restore(saved.open());
      children.putAll(saved.children());
      pausedUntilMs = saved.pausedUntilMs();
      producers.restorePromised(saved.sequences());
      countMemory();
    }
  }

  @Override
  public void dropPartition(PartitionId partition) {
    // The transaction stays open for its other partitions. Ending it skips the missing ones.
  }

  @Override
  public void trim(PartitionId partition, long startOffset) {
    // The offset ranges of transactions belong to the partition's log.
  }

  @Override
  public long heapBytes() {
    return table.heapBytes() + open.heapBytes() + abortedRanges * ABORTED_RANGE_BYTES;
  }

  private void countMemory() {
    long bytes = heapBytes();
    memory.add(bytes - countedBytes);
    countedBytes = bytes;
  }
}
