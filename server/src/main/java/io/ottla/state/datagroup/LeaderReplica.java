package io.ottla.state.datagroup;

import io.ottla.platform.time.ClockReading;
import io.ottla.security.authorization.Owner;
import io.ottla.state.datagroup.DataCommand.EvictSequences;
import io.ottla.state.group.model.GroupTable;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.limit.StateUsage;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.partition.PartitionReader;
import io.ottla.state.partition.PartitionSummary;
import io.ottla.state.producer.IdDedupToken.Fingerprint;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.queue.QueueView;
import io.ottla.state.webhook.AttemptTable;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * Read access to the leader replica of a data group, for leader-side work such as maintenance tasks
 * and consumer group coordination. All modifications must go through the group's journal.
 * Thread-safe.
 */
public interface LeaderReplica {
  /** Returns a snapshot of the configurations of all partitions. */
  Map<PartitionId, PartitionConfig> configs();

  /** Returns a snapshot of the configurations of one topic's partitions. Reads no other topic. */
  Map<PartitionId, PartitionConfig> configs(UUID topicId);

  /** Returns a live view of the partitions, in no particular order. */
  Collection<PartitionReplica> partitions();

  /**
   * Returns the ids of all registered HTTP producers and Kafka producers that have state in this
   * group. May contain duplicates.
   */
  LongStream producerIds();

  /** Returns the event ids of the partitions. */
  DataGroupIds eventIds();

  /** Returns a partition's compaction history, which is empty if the partition is unknown. */
  CompactionHistory compactionHistory(PartitionId partition);

  /** Returns the progress of the erasures by key in the partitions. */
  DataGroupErasures erasures();

  /** Returns the highest count of a {@link DataCommand.FencePartitionCount}, or 0. */
  int partitionCountFence(PartitionId partition);

  /** Looks up event ids in a partition's deduplication window, without appending anything. */
  CommandResult.IdsChecked findEventIds(PartitionId partition, List<Fingerprint> events, long nowMs)
      throws IOException;

  /**
   * Looks up the event ids of a proposal, just before it is submitted. Blocks for the disk.
   *
   * @param commands is modified: each append with ids is either marked as checked, or replaced
   * @return by index, the results of the replaced appends. They hold once the proposal is applied
   */
  Map<Integer, CommandResult> checkIds(List<DataCommand> commands, long nowMs);

  /** Returns a reader with {@code read_committed} isolation. */
  PartitionReader reader();

  /**
   * Returns a reader with {@code read_uncommitted} isolation, which includes the records of open
   * and aborted transactions.
   */
  PartitionReader uncommittedReader();

  /** Returns the consumer groups that the data group coordinates. */
  GroupTable groups();

  /** Returns the delivery state of the queues in the group's partitions. */
  QueueTable queues();

  /** Returns the attempt logs of the webhooks in the group's partitions. */
  AttemptTable webhookAttempts();

  /**
   * Runs a query against a queue's state as an entry appended at {@code time} would see it.
   *
   * @return the query's result, or empty if the partition does not exist or the queue is not open
   *     in it
   */
  default <T> Optional<T> queryQueue(
      QueueKey key, QueueRules rules, ClockReading time, Function<QueueView, T> query) {
    return reader()
        .offsets(key.topicId(), key.partition())
        .flatMap(offsets ->
            queues()
                .query(
                    key,
                    rules,
                    time,
                    offsets.lastStableOffset(),
                    view -> query.apply(view.withLogEndOffset(offsets.logEndOffset()))));
  }

  /**
   * Returns the time at which each registered HTTP producer was last active, by producer id. The
   * values are entry append times.
   */
  Map<Long, Long> producersLastUsedMs();

  /** Returns whether the partition has sequence state for the Kafka producer. */
  boolean hasKafkaProducer(UUID topicId, int partition, long producerId);

  /** Returns whether applying the command now would evict any sequence. */
  boolean wouldEvict(EvictSequences command);

  /**
   * Returns when each producer state that {@link DataCommand.ExpireIdleProducers} could remove was
   * last used. A producer occurs once for each of its partitions.
   *
   * @param owner if present, the producers of other owners are left out
   */
  LongStream unregisteredProducersLastUsedMs(StateKind kind, Optional<Owner> owner);

  /**
   * Returns the index of the last entry, other than padding, that the replica has applied since it
   * started, or -1.
   */
  long lastContentIndex();

  /** Returns a current summary of one of the {@link #partitions}. */
  PartitionSummary summary(PartitionReplica replica);

  /** Returns the record of which partitions have changed. */
  PartitionChangeLog changes();

  /** Returns the initial checkpoints of the child groups created by this group's latest split. */
  SplitCheckpoints splitCheckpoints();

  /** Returns the group's transaction state. */
  DataGroupTransactions transactions();

  /** Returns a partition, if the replica has it. */
  Optional<PartitionReplica> partition(UUID topicId, int partition);

  /** Returns the replicated limits on the group's state. */
  StateLimits limits();

  /** Returns the current usage of each kind of state in the group. */
  List<StateUsage> usage();

  /** Returns the usage of HTTP or Kafka producer state, without visiting the group's queues. */
  StateUsage producerUsage(StateKind kind);
}
