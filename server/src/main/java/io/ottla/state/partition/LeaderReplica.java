package io.ottla.state.partition;

import io.ottla.state.group.model.GroupTable;
import io.ottla.state.partition.DataCommand.ForgetKafkaProducers;
import io.ottla.state.partition.DataCommand.ShortenProducers;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.SequenceDedupToken.ProducerKey;
import io.ottla.state.queue.QueueCommand.QueueRules;
import io.ottla.state.queue.QueueState;
import io.ottla.state.queue.QueueTable;
import io.ottla.state.queue.QueueTable.QueueKey;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * The replica that leads a data group, as the duties of a leader read it. These duties are the
 * group's upkeep and its consumer groups. All changes go through the group's log instead.
 * Thread-safe.
 */
public interface LeaderReplica {
  /** Returns the configurations of all partitions that the replica has, as they are now. */
  Map<PartitionId, PartitionConfig> configs();

  /** Returns a live view of the partitions, in no particular order. */
  Collection<PartitionReplica> partitions();

  /** Returns the ids of all HTTP and Kafka producers that partitions remember, some repeatedly. */
  LongStream producerIds();

  /** Returns the ids that a partition remembers of its events below an offset, in pieces. */
  List<IdWindow.Snapshot> idsBelow(PartitionId partition, long endOffset);

  /** Returns the reader of the replica's partitions. */
  PartitionReader reader();

  /** Returns a reader that also shows the records of open and aborted transactions. */
  PartitionReader uncommittedReader();

  /** Returns the consumer groups that the data group coordinates. */
  GroupTable groups();

  /** Returns the states of queues in the group's partitions. */
  QueueTable queues();

  /**
   * Asks the state of a queue as an entry of this time would find it; empty if the queue is not
   * open here.
   */
  default <T> Optional<T> lookAtQueue(
      QueueKey key, QueueRules rules, long clockMs, Function<QueueState.Moment, T> question) {
    return reader()
        .stableRange(key.topicId(), key.partition())
        .flatMap(range -> queues().look(key, rules, clockMs, range.endOffset(), question));
  }

  /**
   * Returns the time at which each remembered producer last sent something, by producer id. The
   * times are those of the entries.
   */
  Map<Long, Long> producersLastUsedMs();

  /**
   * Returns whether the memory allows the producer to append to the partition. It does if there is
   * room for another producer, or if the producer has appended to the partition before. An unknown
   * partition is not refused here.
   */
  boolean hasRoomFor(UUID topicId, int partition, ProducerKey producer);

  /**
   * Returns whether the memory allows a Kafka producer to append to the partition, by the same rule
   * as for HTTP producers.
   */
  boolean hasRoomForKafka(UUID topicId, int partition, long producerId);

  /** Returns whether the partition remembers batches of a Kafka producer. */
  boolean knowsKafka(UUID topicId, int partition, long producerId);

  /** Returns whether any partition would forget something now by this command. */
  boolean wouldForget(ShortenProducers shorten);

  /** Returns whether any partition would forget a producer now by this command. */
  boolean wouldForget(ForgetKafkaProducers forget);

  /** Returns the summaries of all partitions, as they are now. */
  List<PartitionSummary> summaries();

  /** Returns what the group's last split has left for its children. */
  SplitCheckpoints seeds();

  StoreTransactions transactions();

  /** Returns a partition, if the replica has it. */
  Optional<PartitionReplica> partition(UUID topicId, int partition);
}
