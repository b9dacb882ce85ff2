package io.ottla.state.datagroup;

import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.IdDedupToken;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.IdWindow.IdEntry;
import io.ottla.state.producer.IdWindow.JobLoss;
import io.ottla.storage.ids.IdLog;
import io.ottla.storage.ids.IdRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * The event ids of a data group's partitions. Those of a partition are in its {@linkplain IdLogs id
 * log}, or else on the {@linkplain EventIdTracker heap}, where feature level 1 has put them.
 *
 * <p>Invariant: applying an entry never reads an id log. The leader looks up the ids of a proposal
 * just before it submits it ({@link IdCheck}), and the replicas only verify that the log has not
 * grown since.
 *
 * <p>Any thread may call the public methods, {@link #find} and {@link #windowMs}. The others are
 * for the apply thread.
 */
public final class DataGroupIds {
  private final EventIdTracker heap;
  private final IdLogs logs;
  private final PartitionTable partitions;

  DataGroupIds(EventIdTracker heap, IdLogs logs, PartitionTable partitions) {
    this.heap = heap;
    this.logs = logs;
    this.partitions = partitions;
  }

  public IdLogs logs() {
    return logs;
  }

  EventIdTracker heap() {
    return heap;
  }

  /** Returns whether the ids of an append belong in an id log. */
  boolean isForLog(PartitionId partition, IdDedupToken token) {
    return token.checkedCount() != IdDedupToken.ON_HEAP || logs.find(partition).isPresent();
  }

  /** Looks up ids. Blocks for the disk; see {@link IdLog#find}. */
  StoredIds.Lookup find(PartitionId partition, List<Fingerprint> events, long nowMs)
      throws IOException {
    // In this order, because a window is dropped after its ids have been moved.
    var onHeap = new StoredIds.Lookup(heap.findDuplicates(partition, events), 0);
    IdLogs.OpenLog log = logs.find(partition).orElse(null);
    return log == null ? onHeap : StoredIds.find(log, events, nowMs);
  }

  /** Returns the age below which a partition has all ids. */
  long windowMs(PartitionId partition, long nowMs) {
    return logs.find(partition)
        .map(log -> Math.clamp(nowMs - log.ids().forgottenUpToMs(), 0, log.windowMs()))
        .orElseGet(() -> heap.windowMs(partition, nowMs));
  }

  /** Returns the shortest {@link #windowMs} among a topic's partitions. */
  public long shortestWindowMs(UUID topicId, long nowMs) {
    return partitions.configs(topicId).keySet().stream()
        .mapToLong(partition -> windowMs(partition, nowMs))
        .reduce(Long.MAX_VALUE, Math::min);
  }

  /** Returns the guarded time after which {@link DataCommand.ExpireIds} has an effect. */
  public long nextExpiryMs() {
    return heap.partitions().isEmpty() ? logs.nextExpiryMs() : 0;
  }

  /** Returns the ids that a partition has on the heap, in chunks. */
  public List<IdWindow.Snapshot> onHeap(PartitionId partition) {
    return heap.snapshot(partition);
  }

  /**
   * Reads the records of a partition's id log, if it has one. No entry may be applied meanwhile.
   */
  public void readLog(PartitionId partition, IdLog.BlockConsumer consumer) throws IOException {
    IdLogs.OpenLog log = logs.find(partition).orElse(null);
    if (log != null) {
      log.ids().forEachBlock(consumer);
    }
  }

  /** Returns the guarded time up to which a partition may lack ids, or 0. */
  public long forgottenUpToMs(PartitionId partition) {
    return logs.find(partition)
        .map(log -> log.ids().forgottenUpToMs())
        .orElseGet(() -> evictedUpToMs(heap.snapshot(partition)));
  }

  private static long evictedUpToMs(List<IdWindow.Snapshot> chunks) {
    return chunks.isEmpty() ? 0 : chunks.getFirst().evictedUpToMs();
  }

  /** Returns whether the leader has looked up the ids of a token in all earlier entries. */
  boolean isChecked(PartitionReplica replica, IdDedupToken token) throws IOException {
    ensureLog(replica);
    return token.checkedCount() == logs.countBeforeEntry(replica.id());
  }

  /** Records the ids of an appended batch, whose token {@linkplain #isChecked is checked}. */
  void recordAppend(PartitionId partition, IdDedupToken token, CommandResult.Appended batch)
      throws IOException {
    long nowMs = logs.entry().appendTimeMs();
    List<IdRecord> records = new ArrayList<>(token.events().size());
    long offset = batch.baseOffset();
    for (Fingerprint event : token.events()) {
      IdEntry id = event.toEntry(offset++, batch.effectiveTimestamp(event.timestampMs()), nowMs);
      if (id.idHash() != Fingerprint.NO_ID) {
        records.add(StoredIds.ofId(id, event.hashExtension()));
      }
    }
    logs.append(partition, records);
  }

  /** Records what became of the jobs of the ids at the offsets {@code [first, end)}. */
  void markJobLoss(PartitionId partition, long first, long end, JobLoss loss) throws IOException {
    heap.markJobLoss(partition, first, end, loss);
    if (first < end && logs.find(partition).isPresent()) {
      logs.append(partition, StoredIds.ofLoss(first, end, loss, logs.entry().appendTimeMs()));
    }
  }

  /** Returns false only if no id has an offset in {@code [first, end)}. */
  boolean mayHaveIdWithin(PartitionId partition, long first, long end) {
    return logs.find(partition).isPresent() || heap.hasIdWithin(partition, first, end);
  }

  CommandResult apply(DataCommand.RestoreIdRecords restore) throws IOException {
    PartitionReplica replica =
        partitions.get(new PartitionId(restore.topicId(), restore.partition()));
    if (replica == null) {
      return CommandResult.NO_SUCH_PARTITION;
    }
    if (logs.find(replica.id()).isEmpty()) {
      logs.create(replica, List.of(), restore.forgottenUpToMs());
    }
    logs.append(replica.id(), IdLog.parse(restore.records()));
    return CommandResult.DONE;
  }

  CommandResult expire() throws IOException {
    logs.expire();
    for (PartitionId id : heap.partitions()) {
      PartitionReplica replica = partitions.get(id);
      if (replica != null) {
        ensureLog(replica);
      }
    }
    return CommandResult.DONE;
  }

  /** Creates the log of a partition unless it exists, and moves its ids from the heap there. */
  private void ensureLog(PartitionReplica replica) throws IOException {
    if (logs.find(replica.id()).isEmpty()) {
      List<IdWindow.Snapshot> chunks = heap.snapshot(replica.id());
      logs.create(
          replica,
          chunks.stream().flatMap(chunk -> StoredIds.ofIds(chunk.ids()).stream()).toList(),
          evictedUpToMs(chunks));
      heap.drop(replica.id());
    }
  }
}
