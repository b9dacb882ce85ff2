package io.ottla.cluster.backup.restore;

import io.ottla.cluster.backup.archive.GroupCut;
import io.ottla.state.datagroup.DataGroupIds;
import io.ottla.state.datagroup.DataGroupStateMachine;
import io.ottla.state.datagroup.OutboxEraser;
import io.ottla.state.group.decision.LogBounds;
import io.ottla.state.group.model.Group;
import io.ottla.state.group.model.TopicPartition;
import io.ottla.state.metadata.BackupPeriod;
import io.ottla.state.metadata.ClusterView;
import io.ottla.state.metadata.Erasure;
import io.ottla.state.metadata.ErasureTable;
import io.ottla.state.metadata.Topic;
import io.ottla.state.partition.PartitionRead;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.transaction.CommitHistory;
import io.ottla.state.transaction.OpenTransactions.FirstWrite;
import io.ottla.state.transaction.OpenTransactions.OpenTransaction;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.transaction.TransactionOutbox;
import io.ottla.state.transaction.TransactionOutbox.OutboxEntry;
import io.ottla.state.transaction.TransactionOutbox.PartSequence;
import io.ottla.storage.record.RecordBatch;
import io.ottla.storage.record.RecordBatches;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A whole cluster at a restore point, in a scratch directory, for reading. Not thread-safe.
 *
 * <p>Invariant: every transaction is either applied in all of its partitions, or aborted. This
 * takes all groups, because the events of a topic may still be in another group's outbox.
 */
public final class ReplayedCluster implements LogBounds, AutoCloseable {
  private static final int DELIVERY_BYTES = 1 << 20;
  private static final int READ_BYTES = 1 << 20;

  private final Replay replay;
  private RestorePointSummary summary;

  /** The Kafka transactions that were open at the restore point, and are now aborted. */
  private final List<OpenTransaction> undecided;

  private ReplayedCluster(
      Replay replay, RestorePointSummary summary, List<OpenTransaction> undecided) {
    this.undecided = undecided;
    this.replay = replay;
    this.summary = summary;
  }

  /** Replays a backup in a new subdirectory of {@code scratch}. Offloaded segments stay remote. */
  static ReplayedCluster open(
      SelectedBackup backup, ScratchDirectory scratch, long maxStateBytes, RestoreProgress progress)
      throws IOException {
    return open(backup, RestoreScope.ALL, scratch, maxStateBytes, progress);
  }

  /** Replays all state of a backup, but only the events in a scope. */
  static ReplayedCluster open(
      SelectedBackup backup,
      RestoreScope scope,
      ScratchDirectory scratch,
      long maxStateBytes,
      RestoreProgress progress)
      throws IOException {
    Replay replay =
        new Replay(
            backup.chain(),
            scratch.resolve("replay-" + UUID.randomUUID()),
            backup.raisedCounters().term(),
            ReplayMemory.of(maxStateBytes, 1));
    try {
      replay.load(
          backup.chain().restorePoint().groups().stream()
              .map(GroupCut::group)
              .collect(Collectors.toSet()),
          _ -> scope,
          progress);
      ErasureTable erasures = replay.metadata().view().erasures();
      deliverOutboxes(replay, erasures);
      List<OpenTransaction> undecided =
          replay.dataGroupNumbers().stream()
              .map(group -> replay.dataGroup(group).transactions().openTransactions())
              .flatMap(open -> open.all().stream())
              .toList();
      replay.fenceTransactionalIds();
      deliverOutboxes(replay, erasures);
      abortOrphanedTransactions(replay);
      return new ReplayedCluster(replay, backup.summary().withLost(scope.lost()), undecided);
    } catch (IOException | RuntimeException e) {
      replay.close();
      throw e;
    }
  }

  /** Repeats until all outboxes are empty, because a parent forwards parts to its children. */
  static void deliverOutboxes(Replay replay, ErasureTable erasures) throws IOException {
    boolean hasDelivered;
    do {
      hasDelivered = false;
      for (int coordinator : replay.dataGroupNumbers()) {
        TransactionOutbox outbox = replay.dataGroup(coordinator).transactions().outbox();
        for (int participant : outbox.lastPendingSequences().keySet()) {
          List<OutboxEntry> parts =
              OutboxEraser.erase(
                  coordinator,
                  outbox.pendingFor(participant, PartSequence.NONE, DELIVERY_BYTES),
                  erasures);
          replay.apply(participant, new TransactionCommand.ApplyParts(coordinator, parts));
          replay.apply(
              coordinator,
              new TransactionCommand.AcknowledgeParts(participant, parts.getLast().sequence()));
          hasDelivered = true;
        }
      }
    } while (hasDelivered);
  }

  /** Ends what no coordinator knows of, which is possible just after an unclean recovery. */
  private static void abortOrphanedTransactions(Replay replay) throws IOException {
    for (int group : replay.dataGroupNumbers()) {
      for (OpenTransaction open : replay.dataGroup(group).transactions().openTransactions().all()) {
        replay.apply(
            group,
            new TransactionCommand.EndTransaction(
                open.producer().producerId(), open.transactionNumber(), false));
      }
    }
  }

  public RestorePointSummary summary() {
    return summary;
  }

  public ClusterView view() {
    return replay.metadata().view();
  }

  /**
   * Returns whether a later state of the cluster descends from this restore point. It does not if a
   * restore of the cluster has returned to an earlier one.
   */
  public boolean precedes(ClusterView later) {
    List<BackupPeriod> own = view().identity().orElseThrow().backupPeriods();
    List<BackupPeriod> other = later.identity().orElseThrow().backupPeriods();
    return other.equals(own)
        || (other.size() > own.size()
            && other.subList(0, own.size()).equals(own)
            && replay.guardedTimeMs() <= other.get(own.size()).fromMs());
  }

  Replay replay() {
    return replay;
  }

  /**
   * Returns the consumer groups, except those of consumers without a group. They include the
   * offsets of {@link ConsumerFencing#missingCommits}.
   */
  public List<Group> namedGroups() {
    return replay.dataGroupNumbers().stream()
        .flatMap(number -> replay.dataGroup(number).groups().groups().stream())
        .filter(group -> !group.isImplicit())
        .map(group -> group.with(ConsumerFencing.missingCommits(group, replay.guardedTimeMs())))
        .toList();
  }

  /** Returns the offsets of each partition. One that had not been created yet is empty. */
  public List<Bounds> offsetRanges(Topic topic) {
    return IntStream.range(0, topic.partitions())
        .mapToObj(
            partition -> of(new TopicPartition(topic.id(), partition)).orElse(new Bounds(0, 0)))
        .toList();
  }

  /** Returns the size of a topic's segments and event ids. */
  public long sizeBytes(Topic topic) {
    long sizeBytes = 0;
    for (int partition = 0; partition < topic.partitions(); partition++) {
      sizeBytes +=
          groupOf(topic, partition)
              .reader()
              .logInfo(topic.id(), partition)
              .map(log -> log.sizeBytes() + log.idBytes())
              .orElse(0L);
    }
    return sizeBytes;
  }

  /**
   * Reads at least one batch, without the records of aborted transactions.
   *
   * @param offset at least the start offset, and below the end offset
   */
  public ByteBuffer readCommitted(Topic topic, int partition, long offset, int maxBytes)
      throws IOException {
    return read(groupOf(topic, partition).reader(), topic, partition, offset, maxBytes);
  }

  /**
   * Counts a topic's events in the Kafka transactions that were open at the restore point. They are
   * aborted here, but their producers may have committed them later.
   */
  public long countUndecided(Topic topic) throws IOException {
    long count = 0;
    for (int partition = 0; partition < topic.partitions(); partition++) {
      Map<Long, Long> firstOffsets = new HashMap<>();
      for (OpenTransaction transaction : undecided) {
        for (FirstWrite write : transaction.writes()) {
          if (write.topicId().equals(topic.id()) && write.partition() == partition) {
            firstOffsets.put(transaction.producer().producerId(), write.offset());
          }
        }
      }
      count += firstOffsets.isEmpty() ? 0 : countTransactional(topic, partition, firstOffsets);
    }
    return count;
  }

  /** Counts the transactional events from the first offset of each producer id on. */
  private long countTransactional(Topic topic, int partition, Map<Long, Long> firstOffsets)
      throws IOException {
    PartitionReader reader = groupOf(topic, partition).uncommittedReader();
    long endOffset = offsetRanges(topic).get(partition).endOffset();
    long offset = Collections.min(firstOffsets.values());
    long count = 0;
    while (offset < endOffset) {
      for (RecordBatch batch :
          RecordBatches.iterate(read(reader, topic, partition, offset, READ_BYTES))) {
        if (batch.isTransactional()
            && batch.baseOffset() >= firstOffsets.getOrDefault(batch.producerId(), endOffset)) {
          count += batch.recordCount();
        }
        offset = batch.nextOffset();
      }
    }
    return count;
  }

  private static ByteBuffer read(
      PartitionReader reader, Topic topic, int partition, long offset, int maxBytes)
      throws IOException {
    PartitionRead read = reader.read(topic.id(), partition, offset, maxBytes);
    if (read instanceof PartitionRead.Batches(ByteBuffer bytes, _) && bytes.hasRemaining()) {
      return bytes;
    }
    throw new IllegalStateException(
        "no batch in the replayed log: topic=%s partition=%d offset=%d"
            .formatted(topic.name(), partition, offset));
  }

  /** Returns the event ids of the data group that has a partition. */
  public DataGroupIds eventIds(Topic topic, int partition) {
    return groupOf(topic, partition).eventIds();
  }

  /** Returns the transactions that a data group had committed, and their losses. */
  public CommitHistory.Snapshot commitHistory(int group) {
    return replay.dataGroup(group).transactions().receipts().history().snapshot();
  }

  /**
   * Erases from some topics what erasures by key have removed since the restore point. Called once,
   * before any events or queue states are read.
   *
   * @param newName the name under which the only topic is restored, if it is another
   * @param newest the latest known metadata of the cluster
   */
  public void repeatErasures(
      List<Topic> topics, Optional<String> newName, ClusterView newest, RestoreProgress progress)
      throws IOException {
    var repeated = RepeatedErasures.of(view(), replay.guardedTimeMs(), List.of(newest));
    int count = 0;
    for (Topic topic : topics) {
      List<Erasure> erasures =
          repeated.in(topic, newName.orElse(topic.name()), Integer.MAX_VALUE, 0);
      ReplayEraser.finish(replay, view().schemas(), topic, erasures, progress);
      count += erasures.size();
    }
    summary = summary.withRepeatedErasures(count);
  }

  /**
   * Has the queues give up the jobs whose events the scope leaves out. Called once, before any
   * queue state or due time is read.
   *
   * @param timeMs the time of the restore, in epoch milliseconds
   * @return the number of lost jobs, by the source id of each queue that has any
   */
  public Map<Long, Long> giveUpLostJobs(long timeMs) throws IOException {
    return replay.giveUpLostJobs(timeMs);
  }

  /** Returns the table that has a partition's queue states and due times. */
  public QueueTable queues(Topic topic, int partition) {
    return groupOf(topic, partition).queues();
  }

  @Override
  public Optional<Bounds> of(TopicPartition partition) {
    return readerOf(partition)
        .flatMap(reader -> reader.offsets(partition.topicId(), partition.partition()))
        .map(offsets -> new Bounds(offsets.logStartOffset(), offsets.logEndOffset()));
  }

  @Override
  public OptionalLong endOffsetForEpoch(TopicPartition partition, int leaderEpoch) {
    return readerOf(partition)
        .flatMap(
            reader -> reader.endOfEpoch(partition.topicId(), partition.partition(), leaderEpoch))
        .map(end -> OptionalLong.of(end.endOffset()))
        .orElse(OptionalLong.empty());
  }

  private Optional<PartitionReader> readerOf(TopicPartition partition) {
    return view()
        .topic(partition.topicId())
        .filter(topic -> topic.hasPartition(partition.partition()))
        .map(topic -> groupOf(topic, partition.partition()).reader());
  }

  private DataGroupStateMachine groupOf(Topic topic, int partition) {
    return replay.dataGroup(topic.groupOfPartition().get(partition));
  }

  /** Deletes the replayed files. */
  @Override
  public void close() throws IOException {
    replay.close();
  }
}
