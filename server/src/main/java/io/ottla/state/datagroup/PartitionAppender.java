package io.ottla.state.datagroup;

import io.ottla.platform.memory.HeapLimit;
import io.ottla.replication.api.Entry;
import io.ottla.state.datagroup.DataCommand.Append;
import io.ottla.state.datagroup.DataCommand.AppendAt;
import io.ottla.state.datagroup.DataCommand.RestoreIds;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordJson;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.Names;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionListener;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.queue.ScheduleTable;
import io.ottla.state.transaction.OpenTransactions.PendingOffsets;
import io.ottla.storage.record.BatchPatch;
import io.ottla.storage.record.Compression;
import io.ottla.storage.record.CorruptBatchException;
import io.ottla.storage.record.Delay;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatchBuilder;
import io.ottla.storage.record.RecordScanner;
import io.ottla.storage.record.StoredRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/**
 * Applies the commands that append to a partition: deduplicates each batch, writes it to the log,
 * and updates the producer, event id, transaction, queue and consumer group state that depends on
 * it. Used only by the data group's apply thread.
 */
final class PartitionAppender {
  private final DataGroupStateMachine state;
  private final DataGroupProducers producers;
  private final DataGroupIds ids;
  private final SegmentLimit segmentLimit;
  private final AppendFences fences;
  private final PartitionListener listener;

  PartitionAppender(
      DataGroupStateMachine state,
      DataGroupProducers producers,
      DataGroupIds ids,
      SegmentLimit segmentLimit,
      AppendFences fences,
      PartitionListener listener) {
    this.state = state;
    this.producers = producers;
    this.ids = ids;
    this.segmentLimit = segmentLimit;
    this.fences = fences;
    this.listener = listener;
  }

  CommandResult append(Append append, Entry entry) throws IOException {
    // Publishers retry this result until the topic is gone.
    return fences.isFenced(append.topicId(), entry.appendTimeMs())
        ? CommandResult.NO_SUCH_PARTITION
        : append(append, entry, /* isLimited= */ true);
  }

  /**
   * Appends a batch, unless it is a duplicate or is rejected.
   *
   * @param isLimited whether the limits on scheduled events and segments apply
   */
  private CommandResult append(Append append, Entry entry, boolean isLimited) throws IOException {
    PartitionReplica replica = state.find(append.topicId(), append.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    RecordBatch batch;
    try {
      batch = RecordBatch.wrap(append.batch());
    } catch (CorruptBatchException e) {
      return CommandResult.INVALID_BATCH;
    }
    Optional<CommandResult> overLimit =
        isLimited
            ? checkLimits(replica, append.batch(), append.delays(), entry.appendTimeMs(), entry)
            : Optional.empty();
    int fence = state.partitionCountFence(replica.metadata().id());
    Optional<CommandResult> error =
        producers.checkAppend(replica, append.dedupToken(), batch, fence, entry.appendTimeMs());
    if (error.isEmpty() && !(append.dedupToken().orElse(null) instanceof IdDedupToken)) {
      error = overLimit;
    }
    if (error.isEmpty() && append.dedupToken().isPresent()) {
      error =
          producers
              .checkLimit(replica, append.dedupToken().get(), batch)
              .map(CommandResult.OverLimit::new);
    }
    if (error.isEmpty()
        && append.dedupToken().orElse(null)
            instanceof DedupToken.OfBatch(_, long transactionNumber, var owner)
        && transactionNumber != 0) {
      error = state.transactions().addToTransaction(replica, batch, owner, transactionNumber);
    }
    if (error.isPresent()) {
      return error.get();
    }
    return append.dedupToken().orElse(null) instanceof IdDedupToken token
        ? appendWithIds(replica, append, token, batch, overLimit, entry)
        : write(replica, append, batch, entry);
  }

  /** Appends a batch unless one of its ids is known. A duplicate is reported even over a limit. */
  private CommandResult appendWithIds(
      PartitionReplica replica,
      Append append,
      IdDedupToken token,
      RecordBatch batch,
      Optional<CommandResult> overLimit,
      Entry entry)
      throws IOException {
    PartitionId partition = replica.id();
    long nowMs = entry.appendTimeMs();
    boolean isForLog = ids.isForLog(partition, token);
    if (isForLog && !ids.isChecked(replica, token)) {
      return CommandResult.IDS_CHANGED;
    }
    Map<Integer, IdWindow.IdEntry> duplicates =
        isForLog ? Map.of() : state.jobIds().findOnHeap(partition, token.events());
    if (!duplicates.isEmpty()) {
      return new CommandResult.IdsChecked(null, duplicates, ids.windowMs(partition, nowMs));
    }
    if (token.partitionCount() < state.partitionCountFence(partition)) {
      return CommandResult.STALE_PARTITION_COUNT;
    }
    Optional<CommandResult> error =
        isForLog
            ? overLimit
            : overLimit.or(
                () -> ids.heap().checkLimit(partition, token).map(CommandResult.OverLimit::new));
    if (error.isPresent()) {
      return error.get();
    }

    CommandResult.Appended appended = write(replica, append, batch, entry);
    if (isForLog) {
      ids.recordAppend(partition, token, appended);
    } else {
      ids.heap().recordAppend(partition, token, appended, nowMs);
    }
    return new CommandResult.IdsChecked(appended, duplicates, ids.windowMs(partition, nowMs));
  }

  /**
   * Makes sure that no retry of the lost events at the offsets {@code [first, end)} is reported as
   * a duplicate. A retry still does not bring back an event that had been deleted.
   */
  void forgetAppends(PartitionReplica replica, long first, long end) throws IOException {
    long firstRetained = Math.max(first, replica.startOffset());
    if (firstRetained < end) {
      state.jobIds().onEventLoss(replica.metadata().id(), firstRetained, end);
      producers.forgetRecordsAt(replica, firstRetained, end);
    }
  }

  /** Appends a committed transaction's batch, which a limit can no longer reject. */
  CommandResult appendCommitted(Append append, Entry entry) throws IOException {
    return append(append, entry, /* isLimited= */ false);
  }

  /**
   * Returns the error if there is no memory for the batch's segment, or for those of its events
   * that are due after the given time.
   */
  private Optional<CommandResult> checkLimits(
      PartitionReplica replica, ByteBuffer batch, List<Delay> delays, long afterMs, Entry entry) {
    return state
        .queues()
        .schedules()
        .checkSchedule(replica.topicId(), ScheduleTable.countDueAfter(delays, afterMs))
        .or(() -> segmentLimit.check(replica, batch, entry))
        .map(CommandResult.OverLimit::new);
  }

  private CommandResult.Appended write(
      PartitionReplica replica, Append append, RecordBatch batch, Entry entry) throws IOException {
    boolean usesLogAppendTime = replica.config().usesLogAppendTime();
    ByteBuffer bytes =
        usesLogAppendTime
            ? BatchPatch.withLogAppendTime(append.batch(), entry.wallTimeMs())
            : append.batch();
    state.changes().beforeChange(replica.metadata().id());
    long baseOffset = segmentLimit.append(replica, bytes, (int) entry.term(), entry);
    producers.recordAppend(replica, append.dedupToken(), batch, baseOffset, entry.time());
    if (!append.delays().isEmpty()) {
      state
          .queues()
          .schedules()
          .schedule(append.topicId(), append.partition(), baseOffset, append.delays());
      if (batch.isTransactional()) {
        state
            .queues()
            .schedules()
            .markUncommitted(
                append.topicId(),
                append.partition(),
                batch.producerId(),
                baseOffset,
                replica.endOffset());
      }
    }
    if (replica.topicName().equals(Names.CONSUMER_OFFSETS)) {
      applyToGroups(batch, Long.MAX_VALUE);
    }
    listener.onAppend(append.topicId(), append.partition(), replica.endOffset());
    return new CommandResult.Appended(
        baseOffset, usesLogAppendTime ? entry.wallTimeMs() : RecordBatch.NO_LOG_APPEND_TIME);
  }

  /**
   * Appends the offset commits of a committed transaction, except those that have been superseded.
   */
  void commitOffsets(PendingOffsets offsets, Entry entry) throws IOException {
    for (DataCommand command : DataEntryCodec.decode(offsets.commands())) {
      commitOffsets((Append) command, offsets, entry);
    }
  }

  private void commitOffsets(Append append, PendingOffsets offsets, Entry entry)
      throws IOException {
    PartitionReplica replica = state.find(append.topicId(), append.partition());
    if (replica == null || offsets.partitions().isEmpty()) {
      return;
    }
    RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
    RecordScanner records = RecordBatch.wrap(append.batch()).scanner();
    while (records.next()) {
      StoredRecord record = records.record();
      if (GroupRecordJson.decode(Objects.requireNonNull(record.key()), record.value())
              instanceof GroupRecord.OffsetSet commit
          && offsets.partitions().contains(commit.partition())) {
        builder.append(record.timestampMs(), record.key(), record.value(), record.headers());
      }
    }
    ByteBuffer batch = builder.build();
    state.changes().beforeChange(replica.metadata().id());
    replica.log().append(batch, (int) entry.term(), entry.appendTimeMs());
    applyToGroups(RecordBatch.wrap(batch), offsets.stagedIndex());
    listener.onAppend(append.topicId(), append.partition(), replica.endOffset());
  }

  /**
   * Applies group records. Their offset commits supersede the pending ones that were staged below
   * {@code supersedeBeforeIndex}.
   */
  private void applyToGroups(RecordBatch batch, long supersedeBeforeIndex) throws IOException {
    HeapLimit.charge(2L * HeapLimit.MAP_ENTRY_BYTES * batch.recordCount());
    RecordScanner scanner = batch.scanner();
    List<GroupTable.KeyValue> records = new ArrayList<>(batch.recordCount());
    while (scanner.next()) {
      StoredRecord record = scanner.record();
      records.add(new GroupTable.KeyValue(record.key(), record.value()));
    }
    for (var group : state.groups().apply(records).entrySet()) {
      Set<TopicPartition> committed = new HashSet<>();
      for (GroupRecord record : group.getValue()) {
        if (record instanceof GroupRecord.OffsetSet commit) {
          committed.add(commit.partition());
        }
      }
      state
          .transactions()
          .openTransactions()
          .supersedeOffsets(group.getKey(), committed, supersedeBeforeIndex);
    }
  }

  /**
   * Appends a batch from a backup at its original offset. A single restore is the partition's only
   * writer, so if the log extends past that offset, it already contains the batch.
   */
  CommandResult appendAt(AppendAt append, Entry entry) throws IOException {
    PartitionReplica replica = state.find(append.topicId(), append.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    RecordBatch batch;
    try {
      batch = RecordBatch.wrap(append.batch());
    } catch (CorruptBatchException e) {
      return CommandResult.INVALID_BATCH;
    }
    if (replica.endOffset() < append.baseOffset()) {
      return CommandResult.offsetGap(replica.endOffset());
    }
    if (replica.endOffset() == append.baseOffset()) {
      Optional<CommandResult> overLimit =
          checkLimits(replica, append.batch(), append.delays(), Long.MIN_VALUE, entry);
      if (overLimit.isPresent()) {
        return overLimit.get();
      }
      state.changes().beforeChange(replica.metadata().id());
      segmentLimit.append(replica, append.batch(), restoredEpoch(batch, replica, entry), entry);
      state
          .queues()
          .schedules()
          .scheduleRestored(
              append.topicId(), append.partition(), append.baseOffset(), append.delays());
      listener.onAppend(append.topicId(), append.partition(), replica.endOffset());
    }
    return new CommandResult.Appended(append.baseOffset());
  }

  /**
   * Keeps a batch's leader epoch, so that a reader of the original topic finds where the two logs
   * diverge. The epoch of another cluster may be ahead of this group's term.
   */
  private static int restoredEpoch(RecordBatch batch, PartitionReplica replica, Entry entry) {
    int term = (int) entry.term();
    return batch.leaderEpoch() <= 0
        ? term
        : Math.clamp(batch.leaderEpoch(), replica.log().latestEpoch(), term);
  }

  CommandResult restoreIds(RestoreIds restore, Entry entry) {
    PartitionReplica replica = state.find(restore.topicId(), restore.partition());
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    ids.heap().restoreFromBackup(replica.metadata().id(), restore.ids(), entry.appendTimeMs());
    return CommandResult.DONE;
  }
}
