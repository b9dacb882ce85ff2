package io.ottla.state.partition;

import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable.Delay;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.transaction.TransactionCodec;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.storage.log.Compaction;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;

/**
 * One change of a data group. An entry is a list of changes ({@link DataEntryCodec}). Immutable.
 *
 * <p>A command names its topic by the UUID, which no later topic of the same name shares.
 */
public sealed interface DataCommand {
  /** A change of one partition. */
  sealed interface OfPartition extends DataCommand {
    /** Returns the id of the topic. */
    UUID topicId();

    /** Returns the number of the partition within the topic. */
    int partition();
  }

  /**
   * Appends one batch.
   *
   * @param batch one finished record batch, which nobody changes; its base offset means nothing
   * @param claim the claim by which a retry is recognized; empty without a producer and without ids
   * @param delays the records that queues give only later, in their order
   */
  record Append(
      UUID topicId, int partition, ByteBuffer batch, Optional<DedupToken> claim, List<Delay> delays)
      implements OfPartition {
    public Append(UUID topicId, int partition, ByteBuffer batch, Optional<DedupToken> claim) {
      this(topicId, partition, batch, claim, List.of());
    }
  }

  /** Changes the state of a queue by the bytes of a {@link QueueCommand}. */
  record OfQueue(UUID topicId, int partition, long source, ByteBuffer change)
      implements OfPartition {
    public OfQueue(QueueKey key, QueueCommand change) {
      this(key.topicId(), key.partition(), key.source(), ByteBuffer.wrap(change.toBytes()));
    }
  }

  /** Creates an empty partition. A partition that exists stays as it is. */
  record CreatePartition(UUID topicId, String topicName, int partition, PartitionConfig config)
      implements OfPartition {}

  /**
   * Creates an empty partition for a restore. A partition that exists stays as it is.
   *
   * @param firstOffset the offset that the first record gets
   */
  record RestorePartition(
      UUID topicId, String topicName, int partition, PartitionConfig config, long firstOffset)
      implements OfPartition {
    CreatePartition creation() {
      return new CreatePartition(topicId, topicName, partition, config);
    }
  }

  /**
   * Appends a batch of a backup at its old offset. Changes nothing if the partition reaches further
   * already, so the command may be repeated.
   *
   * @param baseOffset the offset of the batch's first record
   */
  record AppendAt(UUID topicId, int partition, long baseOffset, ByteBuffer batch)
      implements OfPartition {}

  /**
   * Has a restored partition remember ids of a backup. The command may be repeated.
   *
   * @param mostIds the number of ids that the group's partitions may remember together
   */
  record RestoreIds(UUID topicId, int partition, int mostIds, IdWindow.Snapshot ids)
      implements OfPartition {}

  /** Changes the configuration of the partition. */
  record AlterPartition(UUID topicId, int partition, PartitionConfig config)
      implements OfPartition {}

  /** Deletes the partition. The command also succeeds if the partition is unknown. */
  record DropPartition(UUID topicId, int partition) implements OfPartition {}

  /**
   * Removes the oldest records.
   *
   * @param newStartOffset the first offset to keep; an offset below the present start changes
   *     nothing
   */
  record TrimFront(UUID topicId, int partition, long newStartOffset) implements OfPartition {}

  /** Rewrites some closed segments with only the records that stay. */
  record Compact(UUID topicId, int partition, Compaction compaction) implements OfPartition {}

  /**
   * Forgets everything that the group's partitions remember of these producers, and accepts nothing
   * more from them.
   */
  record ExpireProducers(List<Long> producerIds) implements DataCommand {
    public ExpireProducers {
      producerIds = List.copyOf(producerIds);
    }
  }

  /**
   * Forgets older sequences of idle producers in all of the group's partitions, since memory is
   * short.
   *
   * @param usedBeforeMs an entry time. A producer that sent something to a partition at or after
   *     this time keeps its sequences there.
   * @param keep the number of latest sequences that stay for each producer, at least 0
   */
  record ShortenProducers(long usedBeforeMs, int keep) implements DataCommand {
    public ShortenProducers {
      if (keep < 0) {
        throw new IllegalArgumentException("keep must be at least 0, not " + keep);
      }
    }
  }

  /**
   * Forgets the sequences of idle Kafka producers in all of the group's partitions. A producer that
   * goes on is told so, and begins a new epoch.
   *
   * @param idleBeforeMs an entry time. A producer that appended to a partition at or after this
   *     time is remembered there.
   */
  record ForgetKafkaProducers(long idleBeforeMs) implements DataCommand {}

  /**
   * Hands partitions to the group's children, which begin with their state at this entry. Only the
   * first such command of a split counts.
   *
   * @param size the number of the cluster's data groups after the split
   * @param children the partitions of each child, by its number; those that the group lacks are
   *     left out
   */
  record SplitGroup(int size, SortedMap<Integer, List<PartitionId>> children)
      implements DataCommand {}

  /** Drops the partitions that the split of this size has handed over. */
  record DropSeeds(int size) implements DataCommand {}

  /** Changes the group's transactions by the bytes of a {@link TransactionCommand}. */
  record OfTransaction(ByteBuffer change) implements DataCommand {
    public static OfTransaction of(TransactionCommand change) {
      return new OfTransaction(ByteBuffer.wrap(TransactionCodec.write(change)));
    }
  }
}
