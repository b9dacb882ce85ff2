package io.ottla.broker.store;

import static io.ottla.broker.transaction.TransactionVerdict.BUSY;
import static io.ottla.broker.transaction.TransactionVerdict.DONE;

import io.ottla.broker.sequence.ProducerClaim;
import io.ottla.broker.sequence.ProducerClaim.ProducerKey;
import io.ottla.broker.sequence.ProducerMemory;
import io.ottla.broker.store.DataCommand.OfQueue;
import io.ottla.broker.store.DataCommand.OfTransaction;
import io.ottla.broker.transaction.OpenTransactions;
import io.ottla.broker.transaction.OpenTransactions.FirstWrite;
import io.ottla.broker.transaction.OpenTransactions.HeldOffsets;
import io.ottla.broker.transaction.OpenTransactions.OpenTransaction;
import io.ottla.broker.transaction.OpenTransactions.SavedOpen;
import io.ottla.broker.transaction.Promises;
import io.ottla.broker.transaction.Promises.OwedPart;
import io.ottla.broker.transaction.Promises.PromisedPart;
import io.ottla.broker.transaction.Promises.SavedPromises;
import io.ottla.broker.transaction.TransactionChange;
import io.ottla.broker.transaction.TransactionChange.EndTransaction;
import io.ottla.broker.transaction.TransactionChange.ForgetIdle;
import io.ottla.broker.transaction.TransactionChange.HoldOffsets;
import io.ottla.broker.transaction.TransactionChange.KeepParts;
import io.ottla.broker.transaction.TransactionChange.PartsKept;
import io.ottla.broker.transaction.TransactionChange.PauseCommits;
import io.ottla.broker.transaction.TransactionChange.Promise;
import io.ottla.broker.transaction.TransactionChange.TakeStep;
import io.ottla.broker.transaction.TransactionCodec;
import io.ottla.broker.transaction.TransactionStep.Finish;
import io.ottla.broker.transaction.TransactionTable;
import io.ottla.broker.transaction.TransactionVerdict;
import io.ottla.broker.transaction.TransactionalId;
import io.ottla.groups.queue.QueueChange;
import io.ottla.groups.queue.QueueTable.QueueKey;
import io.ottla.log.batch.RecordBatch;
import io.ottla.replication.group.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link TransactionChange}s to a store. Any thread may call the public methods, and only
 * the apply thread calls the others.
 *
 * <p>Always true: what comes for a partition that a split has given away is promised on to the
 * children. It counts as kept only when they have it.
 */
public final class StoreTransactions {
  private static final int ABORTED_RANGE_BYTES = 80;
  private static final Outcome NOT_YET =
      new Outcome.NotAppended(
          Outcome.Reason.OVERLOADED, "the producer's last transaction has not ended here yet");

  private final int group;
  private final PartitionStore store;
  private final ProducerMemory.StoreMemory memory;
  private final Promises promises = new Promises();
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
      SavedPromises promises,
      List<TransactionalId> ids,
      SavedOpen open,
      SortedMap<Integer, Integer> children,
      long pausedUntilMs,
      ByteBuffer sequences) {}

  StoreTransactions(
      int group,
      PartitionStore store,
      StoreProducers producers,
      ProducerMemory.StoreMemory memory) {
    this.group = group;
    this.store = store;
    this.producers = producers;
    this.memory = memory;
  }

  public Promises promises() {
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
  public TransactionVerdict judge(Optional<ProducerClaim> claim, long nowMs) {
    TransactionVerdict verdict = claim.map(producers::judgePromise).orElse(DONE);
    return verdict == DONE && nowMs < pausedUntilMs ? BUSY : verdict;
  }

  Outcome apply(OfTransaction command, Entry entry) throws IOException {
    isUsed = true;
    Outcome outcome = Outcome.DONE;
    switch (TransactionCodec.read(command.change(), TransactionChange.class)) {
      case Promise promise -> outcome = new Outcome.Ruled(promise(promise, entry));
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

  private TransactionVerdict promise(Promise promise, Entry entry) throws IOException {
    TransactionVerdict verdict = judge(promise.claim(), entry.appendTimeMs());
    for (PromisedPart part : promise.parts()) {
      if (verdict == DONE
          && part.group() == group
          && DataEntry.decode(part.commands()).getFirst() instanceof OfQueue accept) {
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

  private TransactionVerdict judgeLeases(OfQueue accept) throws IOException {
    var work = (QueueChange.Work) QueueChange.read(accept.change());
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
                  ? TransactionVerdict.ALREADY_COMMITTED
                  : TransactionVerdict.LEASE_LOST;
            })
        .orElse(BUSY);
  }

  private Outcome keep(KeepParts keep, Entry entry) throws IOException {
    for (OwedPart owed : keep.parts()) {
      if (promises.keeps(keep.home(), owed.number())) {
        applyOrOwe(owed.part(), entry);
      }
    }
    return promises.isPassingOn() ? new Outcome.Ruled(BUSY) : Outcome.DONE;
  }

  private void applyOrOwe(PromisedPart part, Entry entry) throws IOException {
    if (part.group() != group) {
      promises.owe(part, entry, false);
      return;
    }
    List<DataCommand> missed = new ArrayList<>();
    for (DataCommand command : DataEntry.decode(part.commands())) {
      if (store.apply(command, entry, 0).equals(Outcome.NO_SUCH_PARTITION)) {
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
            promises.owe(new PromisedPart(child, size, DataEntry.encode(commands)), entry, true);
          }
        });
  }

  private Outcome step(TakeStep change, Entry entry) throws IOException {
    boolean commits = change.step() instanceof Finish finish && finish.commits();
    if (commits && entry.appendTimeMs() < pausedUntilMs) {
      return new Outcome.Ruled(BUSY);
    }
    TransactionalId before = table.find(change.name()).orElse(null);
    TransactionVerdict verdict = table.apply(change, entry.appendTimeMs());
    Optional<TransactionalId> after = table.find(change.name());
    if (before != null && before.hasOpen() && !after.orElseThrow().hasOpen()) {
      ByteBuffer end =
          DataEntry.encode(
              List.of(
                  OfTransaction.of(
                      new EndTransaction(
                          before.producer().producerId(), before.number(), commits))));
      for (int joined : before.groups()) {
        applyOrOwe(new PromisedPart(joined, PromisedPart.ANY_GROUPS, end), entry);
      }
    }
    return new Outcome.Ruled(verdict, after);
  }

  /**
   * Takes a batch into the transaction of this number, right before it is appended. Returns null,
   * or why it must not be appended.
   */
  @Nullable Outcome admit(PartitionReplica replica, RecordBatch batch, long number) {
    isUsed = true;
    TransactionVerdict verdict = open.judge(batch.producerId(), number);
    if (verdict != DONE) {
      return verdict == BUSY ? NOT_YET : Outcome.PRODUCER_FENCED;
    }
    if (replica.log().transactions().begin(batch.producerId(), replica.endOffset())) {
      open.put(
          opened(new ProducerKey(batch.producerId(), batch.producerEpoch()), number)
              .with(new FirstWrite(replica.topicId(), replica.partition(), replica.endOffset())));
    }
    return null;
  }

  private Outcome hold(HoldOffsets hold) {
    TransactionVerdict verdict = open.judge(hold.producer().producerId(), hold.number());
    if (verdict != DONE) {
      return new Outcome.Ruled(verdict);
    }
    open.put(opened(hold.producer(), hold.number()).with(hold.offsets()));
    return Outcome.DONE;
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

  /**
   * Returns the section with which a child begins: the open transactions, without their offsets.
   */
  byte[] handOver(int child, int size) {
    isUsed = true;
    children.put(child, size);
    var inherited =
        open.all().stream()
            .map(
                one ->
                    new OpenTransaction(
                        one.producer(), one.number(), size, one.writes(), List.of()))
            .toList();
    return TransactionCodec.write(
        new SavedTransactions(
            new Promises().save(),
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
  Supplier<byte[]> capture() {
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

  void restore(byte[] section) throws IOException {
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

  private void countMemory() {
    long bytes = table.heapBytes() + open.heapBytes() + abortedRanges * ABORTED_RANGE_BYTES;
    memory.add(bytes - countedBytes);
    countedBytes = bytes;
  }
}
