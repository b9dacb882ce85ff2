package io.ottla.state.datagroup;

import static io.ottla.state.transaction.TransactionResult.BUSY;
import static io.ottla.state.transaction.TransactionResult.DONE;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.platform.time.ClockReading;
import io.ottla.replication.api.Entry;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand.OfQueue;
import io.ottla.state.datagroup.DataCommand.OfTransaction;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.UsageReport;
import io.ottla.state.metadata.Rollback;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.SequenceDedupToken;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.transaction.CommitHistory;
import io.ottla.state.transaction.CommitReceipt;
import io.ottla.state.transaction.EventLoss;
import io.ottla.state.transaction.OpenTransactions;
import io.ottla.state.transaction.OpenTransactions.FirstWrite;
import io.ottla.state.transaction.OpenTransactions.OpenTransaction;
import io.ottla.state.transaction.OpenTransactions.PendingOffsets;
import io.ottla.state.transaction.ScheduleProgress;
import io.ottla.state.transaction.ScheduleProgress.Occurrence;
import io.ottla.state.transaction.ScheduleProgress.ProgressSnapshot;
import io.ottla.state.transaction.ScheduleProgress.PublishedEvent;
import io.ottla.state.transaction.TransactionCodec;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionCommand.AcknowledgeParts;
import io.ottla.state.transaction.TransactionCommand.ApplyParts;
import io.ottla.state.transaction.TransactionCommand.ApplyStep;
import io.ottla.state.transaction.TransactionCommand.CommitScheduled;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import io.ottla.state.transaction.TransactionCommand.ConfirmOpen;
import io.ottla.state.transaction.TransactionCommand.DeleteIds;
import io.ottla.state.transaction.TransactionCommand.EndTransaction;
import io.ottla.state.transaction.TransactionCommand.ForgetSchedules;
import io.ottla.state.transaction.TransactionCommand.RecordLosses;
import io.ottla.state.transaction.TransactionCommand.RecordRollbacks;
import io.ottla.state.transaction.TransactionCommand.RecordScheduled;
import io.ottla.state.transaction.TransactionCommand.ReportScheduled;
import io.ottla.state.transaction.TransactionCommand.RequestConfirmation;
import io.ottla.state.transaction.TransactionCommand.StageOffsets;
import io.ottla.state.transaction.TransactionFences;
import io.ottla.state.transaction.TransactionFences.Fence;
import io.ottla.state.transaction.TransactionFences.FencesSnapshot;
import io.ottla.state.transaction.TransactionOutbox;
import io.ottla.state.transaction.TransactionOutbox.OutboxEntry;
import io.ottla.state.transaction.TransactionOutbox.OutboxSnapshot;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import io.ottla.state.transaction.TransactionOutbox.TransactionPart;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionStep.EndTxn;
import io.ottla.state.transaction.TransactionStep.ForceAbort;
import io.ottla.state.transaction.TransactionTable;
import io.ottla.state.transaction.TransactionUsage;
import io.ottla.state.transaction.TransactionalId;
import io.ottla.storage.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The transaction state of a data group, which changes by applying {@link TransactionCommand}s.
 * Only the apply thread calls the package-private methods and those of {@link StateComponent}. Any
 * thread may call the others.
 *
 * <p>Invariant: commands for a partition that a split has transferred are forwarded to the child
 * groups through the outbox. They are acknowledged to the coordinator only after the children have
 * applied them. They are therefore bounded by the coordinators' outboxes, and are never rejected.
 */
public final class DataGroupTransactions implements StateComponent {
  /**
   * Retriable even if the transaction has ended, because a former leader can attach a stale number
   * to a batch. The retry gets the current number, or the coordinator's error.
   */
  private static final CommandResult TRANSACTION_NOT_OPEN =
      new CommandResult.NotAppended(
          CommandResult.Reason.OVERLOADED,
          "the producer's transaction has ended, or awaits the end of the previous one or its"
              + " coordinator's confirmation");

  private final int group;
  private final DataGroupStateMachine stateMachine;
  private final TransactionUsage usage = new TransactionUsage();
  private final TransactionOutbox outbox = new TransactionOutbox(usage);
  private final TransactionFences fences = new TransactionFences();
  private final OpenTransactions openTransactions = new OpenTransactions(usage, fences);
  private final TransactionTable table;

  /**
   * Maps each child of this group to the cluster's data group count after the split that created
   * it.
   */
  private final SortedMap<Integer, Integer> groupCountByChild = new TreeMap<>();

  private final DataGroupProducers producers;
  private final AppendFences appendFences;
  private final DataGroupReceipts receipts;
  private final CommitHistory history;
  private final ScheduleProgress schedules = new ScheduleProgress();
  private volatile boolean isUsed;

  /** The transaction section of a checkpoint. */
  record Snapshot(
      @JsonProperty("outbox") OutboxSnapshot outbox,
      @JsonProperty("ids") List<TransactionalId> ids,
      @JsonProperty("open_transactions") List<OpenTransaction> openTransactions,
      @JsonProperty("fences") FencesSnapshot fences,
      @JsonProperty("group_count_by_child") SortedMap<Integer, Integer> groupCountByChild,
      @JsonProperty("sequences") ByteBuffer sequences,
      @JsonProperty("schedules") ProgressSnapshot schedules) {}

  DataGroupTransactions(
      int group,
      DataGroupStateMachine stateMachine,
      DataGroupProducers producers,
      AppendFences appendFences,
      IdLogs idLogs) {
    this.receipts = new DataGroupReceipts(idLogs);
    this.history = receipts.history();
    this.appendFences = appendFences;
    this.group = group;
    this.stateMachine = stateMachine;
    this.producers = producers;
    this.table = new TransactionTable(usage, stateMachine::limits);
  }

  public TransactionOutbox outbox() {
    return outbox;
  }

  /** Returns the receipts of the HTTP transactions that this group has committed. */
  public DataGroupReceipts receipts() {
    return receipts;
  }

  /** Returns the transactional ids that this group coordinates. */
  public TransactionTable table() {
    return table;
  }

  /** Returns the open Kafka transactions that have written to this group. */
  public OpenTransactions openTransactions() {
    return openTransactions;
  }

  public ScheduleProgress schedules() {
    return schedules;
  }

  /** Returns whether the group has ever had a transaction or a split. */
  public boolean isUsed() {
    return isUsed;
  }

  /**
   * Checks, before a transaction is proposed, that there is space for its sequence number or
   * idempotency key. A sixteenth of the limit on keys is left to the proposals in flight, because a
   * rejection in apply also fails the offset commits that share the entry.
   */
  public Optional<LimitExceeded> checkAdmission(CommitTransaction commit, long nowMs) {
    long limitBytes = keyLimitBytes();
    return checkDeduplicationLimits(commit, nowMs, limitBytes - limitBytes / 16);
  }

  private Optional<LimitExceeded> checkDeduplicationLimits(
      CommitTransaction commit, long nowMs, long keyLimitBytes) {
    return commit
        .dedupToken()
        .flatMap(producers::checkTransactionLimit)
        .or(() -> receipts.checkLimit(commit.receipts(), nowMs, keyLimitBytes));
  }

  private long keyLimitBytes() {
    return stateMachine.limits().of(StateKind.IDEMPOTENCY_KEYS);
  }

  /**
   * Checks whether a commit would be accepted at the given time, apart from its leases and the
   * limits. Has no side effects.
   */
  public TransactionResult checkCommit(CommitTransaction commit, long nowMs) {
    TransactionResult result =
        commit.dedupToken().map(token -> checkSequence(token, commit.topics())).orElse(DONE);
    for (CommitReceipt receipt : commit.receipts()) {
      if (result == DONE && receipt.type() == CommitReceipt.ReceiptType.KEY) {
        result = receipts.check(receipt, commit.topics());
      }
    }
    return result == DONE && appendFences.isAnyFenced(commit.parts(), nowMs) ? BUSY : result;
  }

  private TransactionResult checkSequence(SequenceDedupToken token, List<String> topics) {
    return producers.checkTransaction(token, number -> history.checkRetry(number, topics));
  }

  /** Returns the limit that a commit would currently exceed, if any. Has no side effects. */
  public Optional<LimitExceeded> checkOutbox(List<TransactionPart> parts) {
    return outbox.checkLimit(
        parts.stream().filter(part -> part.group() != group).toList(), stateMachine.limits());
  }

  CommandResult apply(OfTransaction command, Entry entry) throws IOException {
    isUsed = true;
    CommandResult result = CommandResult.DONE;
    switch (TransactionCodec.read(command.payload(), TransactionCommand.class)) {
      case CommitTransaction commit -> result = commit(commit, entry);
      case CommitScheduled commit -> result = commitScheduled(commit, entry);
      case ReportScheduled report -> result = reportScheduled(report, entry);
      case RecordScheduled recorded -> schedules.recordEvents(recorded.events());
      case ForgetSchedules forget -> schedules.remove(forget.ids());
      case ApplyParts delivery -> result = applyParts(delivery, entry);
      case AcknowledgeParts ack -> outbox.acknowledge(ack.group(), ack.upTo());
      case ApplyStep step -> result = applyStep(step, entry);
      case StageOffsets stage -> result = stageOffsets(stage, entry);
      case EndTransaction end -> endTransaction(end, entry);
      case RequestConfirmation request -> result = sendConfirmation(request, entry);
      case ConfirmOpen(long producerId, long number) ->
          discardSequences(fences.confirm(producerId, number, stateMachine.limits()));
      case DeleteIds delete -> result = new CommandResult.TransactionOutcome(table.delete(delete));
      case RecordLosses losses -> recordLosses(losses);
      case RecordRollbacks(List<Rollback> rollbacks) -> recordRollbacks(rollbacks, entry);
    }
    return result;
  }

  private void recordLosses(RecordLosses command) {
    history.addLosses(Set.copyOf(command.replacedTopics()), command.losses());
    table.forgetCommits();
  }

  /**
   * An open transaction may have lost writes in a participant, or participants in its coordinator.
   * Its producer does not notice either, and would commit the rest.
   */
  private void recordRollbacks(List<Rollback> rollbacks, Entry entry) throws IOException {
    for (Rollback rollback : rollbacks) {
      if (history.addRollback(rollback)) {
        recordLosses(RecordLosses.of(EventLoss.ANYWHERE));
        for (TransactionalId id : table.all()) {
          if (rollback.group() == group || id.participantGroups().contains(rollback.group())) {
            var abort = new ForceAbort(id.transactionNumber(), false);
            applyStep(new ApplyStep(id.name(), abort, OptionalLong.empty()), entry);
          }
        }
      }
    }
  }

  private CommandResult commit(CommitTransaction commit, Entry entry) throws IOException {
    TransactionResult result = checkCommit(commit, entry.appendTimeMs());
    for (TransactionPart part : commit.parts()) {
      if (result == DONE
          && part.group() == group
          && DataEntryCodec.decode(part.commands()).getFirst() instanceof OfQueue queueCommand) {
        result =
            hasReceipt(commit) ? TransactionResult.ALREADY_COMMITTED : checkLeases(queueCommand);
      }
    }
    if (result == DONE) {
      Optional<LimitExceeded> exceeded =
          checkOutbox(commit.parts())
              .or(() -> checkDeduplicationLimits(commit, entry.appendTimeMs(), keyLimitBytes()));
      if (exceeded.isPresent()) {
        return new CommandResult.OverLimit(exceeded.get());
      }
      long nowMs = entry.appendTimeMs();
      commit
          .dedupToken()
          .ifPresent(token -> producers.recordTransaction(token, history.nextNumber(nowMs), nowMs));
      for (CommitReceipt receipt : commit.receipts()) {
        receipts.add(receipt, nowMs, stateMachine.limits());
      }
      for (TransactionPart part : commit.parts()) {
        applyOrEnqueue(part, entry);
      }
    }
    return new CommandResult.TransactionOutcome(result);
  }

  private CommandResult commitScheduled(CommitScheduled command, Entry entry) throws IOException {
    if (!schedules.canAdvance(command.epoch(), command.advances())) {
      return new CommandResult.TransactionOutcome(TransactionResult.STALE_CURSOR);
    }
    CommandResult result =
        commit(new CommitTransaction(Optional.empty(), List.of(command.part())), entry);
    if (result.equals(new CommandResult.TransactionOutcome(DONE))) {
      schedules.advance(command.advances());
    }
    return result;
  }

  /** After a split, the result makes this command follow its append to the child group. */
  private CommandResult reportScheduled(ReportScheduled report, Entry entry) throws IOException {
    PartitionReplica replica = stateMachine.find(report.topicId(), report.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    long offset = replica.endOffset() - report.occurrences().size();
    List<PublishedEvent> events = new ArrayList<>();
    for (Occurrence occurrence : report.occurrences()) {
      events.add(new PublishedEvent(occurrence, replica.topicName(), report.partition(), offset++));
    }
    ByteBuffer commands = encode(new RecordScheduled(events));
    applyOrEnqueue(
        new TransactionPart(
            report.owner(), ScheduleProgress.GROUP, TransactionPart.ANY_GROUP_COUNT, commands),
        entry);
    return CommandResult.DONE;
  }

  private boolean hasReceipt(CommitTransaction commit) {
    return commit.receipts().stream()
        .anyMatch(
            receipt -> receipts.check(receipt, commit.topics()) == TransactionResult.DUPLICATE);
  }

  /** Checks that all events that a transaction acknowledges are still held by their leases. */
  private TransactionResult checkLeases(OfQueue queueCommand) throws IOException {
    var request = (QueueCommand.AckAndTake) QueueCommand.read(queueCommand.payload());
    return stateMachine
        .queryQueue(
            new QueueKey(queueCommand.topicId(), queueCommand.partition(), queueCommand.sourceId()),
            request.rules(),
            ClockReading.of(0),
            state ->
                request.acks().stream().allMatch(state::leaseHoldsAll)
                    ? DONE
                    : TransactionResult.LEASE_LOST)
        .orElse(BUSY);
  }

  private CommandResult applyParts(ApplyParts delivery, Entry entry) throws IOException {
    for (OutboxEntry outboxEntry : delivery.parts()) {
      if (outbox.markApplied(delivery.coordinatorGroup(), outboxEntry.sequence())) {
        applyOrEnqueue(outboxEntry.part(), entry);
      }
    }
    return outbox.hasPendingForwards()
        ? new CommandResult.TransactionOutcome(BUSY)
        : CommandResult.DONE;
  }

  private void applyOrEnqueue(TransactionPart part, Entry entry) throws IOException {
    if (part.group() != group) {
      outbox.enqueue(part, entry, false);
      return;
    }
    List<DataCommand> unapplied = new ArrayList<>();
    for (DataCommand command : DataEntryCodec.decode(part.commands())) {
      if (stateMachine.applyCommitted(command, entry).equals(CommandResult.NO_SUCH_PARTITION)) {
        unapplied.add(command);
      }
    }
    forwardToChildren(part.owner(), unapplied, part.groupCount(), entry);
  }

  /**
   * Enqueues commands for each child created since the cluster had {@code groupCount} data groups.
   * Commands for a deleted topic have no effect in any child.
   */
  private void forwardToChildren(
      Owner owner, List<DataCommand> commands, int groupCount, Entry entry) {
    groupCountByChild.forEach((child, groupCountAfterSplit) -> {
      if (groupCountAfterSplit > groupCount && !commands.isEmpty()) {
        outbox.enqueue(
            new TransactionPart(
                owner, child, groupCountAfterSplit, DataEntryCodec.encode(commands)),
            entry,
            true);
      }
    });
  }

  private CommandResult applyStep(ApplyStep command, Entry entry) throws IOException {
    boolean isCommit = command.step() instanceof EndTxn endTxn && endTxn.commit();
    Optional<LimitExceeded> exceeded = table.checkLimits(command);
    if (exceeded.isPresent()) {
      return new CommandResult.OverLimit(exceeded.get());
    }
    TransactionalId before = table.find(command.transactionalId()).orElse(null);
    TransactionResult result = table.apply(command, entry.appendTimeMs());
    Optional<TransactionalId> after = table.find(command.transactionalId());
    if (before != null
        && before.hasOpenTransaction()
        && !after.orElseThrow().hasOpenTransaction()) {
      ByteBuffer end =
          encode(
              new EndTransaction(
                  before.producer().producerId(), before.transactionNumber(), isCommit));
      for (int participant : before.participantGroups()) {
        applyOrEnqueue(
            new TransactionPart(before.owner(), participant, TransactionPart.ANY_GROUP_COUNT, end),
            entry);
      }
    }
    return new CommandResult.TransactionOutcome(result, after);
  }

  private static ByteBuffer encode(TransactionCommand command) {
    return DataEntryCodec.encode(List.of(OfTransaction.of(command)));
  }

  private CommandResult sendConfirmation(RequestConfirmation request, Entry entry)
      throws IOException {
    TransactionalId id = table.find(request.transactionalId()).orElse(null);
    if (id == null
        || id.transactionNumber() != request.transactionNumber()
        || !id.allowsWrite(id.producer(), request.group())) {
      return new CommandResult.TransactionOutcome(TransactionResult.FENCED);
    }
    ByteBuffer confirmation =
        encode(new ConfirmOpen(id.producer().producerId(), id.transactionNumber()));
    var part =
        new TransactionPart(
            id.owner(), request.group(), TransactionPart.ANY_GROUP_COUNT, confirmation);
    Optional<LimitExceeded> exceeded = checkOutbox(List.of(part));
    if (exceeded.isPresent()) {
      return new CommandResult.OverLimit(exceeded.get());
    }
    applyOrEnqueue(part, entry);
    return new CommandResult.TransactionOutcome(DONE);
  }

  /**
   * Adds a batch to a transaction, immediately before the batch is appended.
   *
   * @return empty if the batch may be appended, otherwise the error
   */
  Optional<CommandResult> addToTransaction(
      PartitionReplica replica, RecordBatch batch, Owner owner, long transactionNumber) {
    isUsed = true;
    if (openTransactions.checkWrite(batch.producerId(), transactionNumber) != DONE) {
      return Optional.of(TRANSACTION_NOT_OPEN);
    }
    if (!replica.log().transactions().isOpen(batch.producerId())) {
      var producer = new ProducerKey(batch.producerId(), batch.producerEpoch());
      var write = new FirstWrite(replica.topicId(), replica.partition(), replica.endOffset());
      CommandResult stored = store(findOrCreate(owner, producer, transactionNumber).with(write));
      if (!stored.equals(CommandResult.DONE)) {
        return Optional.of(stored);
      }
      replica.log().transactions().begin(batch.producerId(), replica.endOffset());
    }
    return Optional.empty();
  }

  private CommandResult stageOffsets(StageOffsets command, Entry entry) {
    TransactionResult result =
        openTransactions.checkWrite(command.producer().producerId(), command.transactionNumber());
    if (result != DONE) {
      return new CommandResult.TransactionOutcome(result);
    }
    return store(
        findOrCreate(command.owner(), command.producer(), command.transactionNumber())
            .with(command.offsets().withStagedIndex(entry.index())));
  }

  private CommandResult store(OpenTransaction transaction) {
    return openTransactions
        .tryPut(transaction, stateMachine.limits())
        .<CommandResult>map(CommandResult.OverLimit::new)
        .orElse(CommandResult.DONE);
  }

  private OpenTransaction findOrCreate(Owner owner, ProducerKey producer, long transactionNumber) {
    return openTransactions
        .find(producer.producerId())
        .orElseGet(() ->
            new OpenTransaction(
                owner,
                producer,
                transactionNumber,
                stateMachine.splitCheckpoints().groupCount(),
                List.of(),
                List.of()));
  }

  /**
   * Commits or aborts a transaction in this group. Pending offset commits are appended before they
   * stop being pending, so that no reader treats the previous offsets as stable.
   */
  private void endTransaction(EndTransaction end, Entry entry) throws IOException {
    OpenTransaction transaction = openTransactions.find(end.producerId()).orElse(null);
    if (transaction != null && transaction.transactionNumber() == end.transactionNumber()) {
      for (FirstWrite write : transaction.writes()) {
        stateMachine.endTransaction(write.topicId(), write.partition(), end);
      }
      for (PendingOffsets offsets :
          end.commit() ? transaction.pendingOffsets() : List.<PendingOffsets>of()) {
        stateMachine.appender().commitOffsets(offsets, entry);
      }
      forwardToChildren(
          transaction.owner(), List.of(OfTransaction.of(end)), transaction.groupCount(), entry);
      openTransactions.remove(end.producerId());
    }
    var fence =
        new Fence(
            end.producerId(),
            end.transactionNumber(),
            producers.partitionCountOf(end.producerId()));
    discardSequences(fences.end(fence, stateMachine.limits()));
  }

  /** Evicts the finished ids, fences and receipts that exceed the current limits. */
  void enforceLimits(long nowMs) {
    StateLimits limits = stateMachine.limits();
    table.evictDownTo(limits.of(StateKind.TRANSACTIONAL_IDS));
    discardSequences(fences.evict(limits));
    receipts.enforceLimit(keyLimitBytes(), nowMs);
  }

  /**
   * Discards the sequence state of producers that are between transactions. It is not needed for
   * deduplication, because all batches of an ended transaction are rejected.
   */
  private void discardSequences(List<Long> producerIds) {
    for (long producerId : producerIds) {
      if (openTransactions.find(producerId).isEmpty()) {
        producers.removeKafkaProducer(producerId);
      }
    }
  }

  @Override
  public Tag tag() {
    return Tag.TRANSACTIONS;
  }

  /**
   * Registers a child group, and returns the transaction section of its initial checkpoint. The
   * child inherits the fences and the open transactions, but no pending offset commits.
   */
  @Override
  public byte[] split(int child, int groupCount, Set<PartitionId> moved) {
    isUsed = true;
    groupCountByChild.put(child, groupCount);
    var inherited =
        openTransactions.all().stream()
            .map(transaction ->
                new OpenTransaction(
                    transaction.owner(),
                    transaction.producer(),
                    transaction.transactionNumber(),
                    groupCount,
                    transaction.writes(),
                    List.of()))
            .toList();
    return TransactionCodec.write(
        new Snapshot(
            new OutboxSnapshot(List.of(), PartSequence.NONE, new TreeMap<>()),
            List.of(),
            inherited,
            fences.snapshot(),
            new TreeMap<>(),
            ByteBuffer.allocate(0),
            ProgressSnapshot.EMPTY));
  }

  /**
   * Captures the transaction section of a checkpoint. The supplier may be called on another thread.
   * The section is empty unless {@link #isUsed} is true.
   */
  @Override
  public Supplier<byte[]> capture() {
    if (!isUsed) {
      return () -> new byte[0];
    }
    var snapshot =
        new Snapshot(
            outbox.snapshot(),
            table.all(),
            openTransactions.all(),
            fences.snapshot(),
            new TreeMap<>(groupCountByChild),
            producers.saveTransactionSequences(),
            schedules.snapshot());
    return () -> TransactionCodec.write(snapshot);
  }

  @Override
  public void restore(byte[] section) throws IOException {
    isUsed = section.length > 0;
    if (isUsed) {
      Snapshot snapshot = TransactionCodec.read(ByteBuffer.wrap(section), Snapshot.class);
      outbox.restore(snapshot.outbox());
      table.restore(snapshot.ids());
      openTransactions.restore(snapshot.openTransactions());
      fences.restore(snapshot.fences());
      groupCountByChild.putAll(snapshot.groupCountByChild());
      producers.restoreTransactionSequences(snapshot.sequences());
      schedules.restore(snapshot.schedules());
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
  public void erase(PartitionId partition, long[] offsets) {
    // The outbox holds only events that are not in a log yet.
  }

  @Override
  public void reportUsage(UsageReport report) {
    table.reportUsage(report);
    usage.reportTo(report);
    report.add(StateKind.TRANSACTION_FENCES, "", fences.heapBytes());
  }
}
