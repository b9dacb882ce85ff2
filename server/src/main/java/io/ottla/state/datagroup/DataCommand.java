package io.ottla.state.datagroup;

import io.ottla.platform.codec.Kind;
import io.ottla.security.authorization.Owner;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.partition.PartitionConfig;
import io.ottla.state.partition.PartitionId;
import io.ottla.state.producer.DedupToken;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.queue.AbortedRange;
import io.ottla.state.queue.QueueCommand;
import io.ottla.state.queue.QueueTable.QueueKey;
import io.ottla.state.transaction.TransactionCodec;
import io.ottla.state.transaction.TransactionCommand;
import io.ottla.state.webhook.LoggedAttempt;
import io.ottla.storage.ids.IdRecord;
import io.ottla.storage.log.Compaction;
import io.ottla.storage.log.LogTiering;
import io.ottla.storage.log.SegmentErasure;
import io.ottla.storage.record.Delay;
import io.ottla.storage.segment.RemoteSegment;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.UUID;

/**
 * A command for a data group's state machine. Each journal entry holds a list of commands; see
 * {@link DataEntryCodec}. Immutable.
 *
 * <p>The declaration of a command is its format: its {@link Kind}, and its components in order. Its
 * constructor rejects invalid components, which may come from a forged backup.
 *
 * <p>Commands identify topics by id, so they never affect a later topic with the same name.
 */
public sealed interface DataCommand {
  /** A command that targets a single partition. */
  sealed interface OfPartition extends DataCommand {
    /** Returns the id of the topic. */
    UUID topicId();

    /** Returns the number of the partition within the topic. */
    int partition();
  }

  /** A command that rolls, rewrites or moves segments, or belongs to such work. */
  sealed interface OfSegments extends OfPartition {}

  /**
   * Appends a record batch.
   *
   * @param batch a complete record batch, which must not be modified; its base offset is ignored
   * @param dedupToken identifies retries; empty if the batch has neither a producer nor event ids
   * @param delays the record ranges whose delivery by queues is delayed, in record order
   */
  @Kind(1)
  record Append(
      UUID topicId,
      int partition,
      ByteBuffer batch,
      Optional<DedupToken> dedupToken,
      List<Delay> delays)
      implements OfPartition {
    public Append(UUID topicId, int partition, ByteBuffer batch, Optional<DedupToken> dedupToken) {
      this(topicId, partition, batch, dedupToken, List.of());
    }
  }

  /** Applies a serialized {@link QueueCommand} to a queue's state in the partition. */
  @Kind(14)
  record OfQueue(UUID topicId, int partition, long sourceId, ByteBuffer payload)
      implements OfPartition {
    public OfQueue(QueueKey key, QueueCommand command) {
      this(key.topicId(), key.partition(), key.sourceId(), ByteBuffer.wrap(command.toBytes()));
    }
  }

  /** Adds an attempt to a webhook's log in the partition. Idempotent. */
  @Kind(30)
  record LogAttempt(UUID topicId, int partition, long sourceId, LoggedAttempt attempt)
      implements OfPartition {}

  /** Creates an empty partition. Has no effect if the partition exists. */
  @Kind(2)
  record CreatePartition(UUID topicId, String topicName, int partition, PartitionConfig config)
      implements OfPartition {}

  /**
   * Creates an empty partition to restore a backup into. Has no effect if the partition exists.
   *
   * @param firstOffset the offset to assign to the first record
   */
  @Kind(9)
  record RestorePartition(
      UUID topicId, String topicName, int partition, PartitionConfig config, long firstOffset)
      implements OfPartition {
    public RestorePartition {
      if (firstOffset < 0) {
        throw new IllegalArgumentException("first offset is negative: " + firstOffset);
      }
    }

    CreatePartition toCreatePartition() {
      return new CreatePartition(topicId, topicName, partition, config);
    }
  }

  /**
   * Appends a batch from a backup at its original offset. Idempotent: has no effect if the
   * partition already extends past that offset.
   *
   * @param baseOffset the offset of the batch's first record
   * @param delays the record ranges whose delivery by queues is delayed, in record order
   */
  @Kind(10)
  record AppendAt(
      UUID topicId, int partition, long baseOffset, ByteBuffer batch, List<Delay> delays)
      implements OfPartition {}

  /** Loads event ids from a backup onto the heap, as feature level 1 does. Idempotent. */
  @Kind(12)
  record RestoreIds(UUID topicId, int partition, IdWindow.Snapshot ids) implements OfPartition {}

  /**
   * Appends records from a backup to a restored partition's id log. A repetition is harmless.
   * Requires feature level 2.
   *
   * @param records a sequence of {@link IdRecord}s
   * @param forgottenUpToMs the guarded time up to which the backup may lack ids, or 0. Only the
   *     command that creates the log uses it
   */
  @Kind(33)
  record RestoreIdRecords(UUID topicId, int partition, ByteBuffer records, long forgottenUpToMs)
      implements OfPartition {}

  /**
   * Deletes the expired segments of the group's id logs, and moves any event ids from the heap to
   * them. Requires feature level 2.
   */
  @Kind(32)
  record ExpireIds() implements DataCommand {}

  /**
   * Makes the partition reject new event ids and sequences from requests that know fewer partitions
   * of its topic. Idempotent.
   */
  @Kind(20)
  record FencePartitionCount(UUID topicId, int partition, int partitionCount)
      implements OfPartition {}

  /**
   * Makes the group reject the appends and HTTP transactions that write to a topic, or accept them
   * again. This lets the topic's events and jobs be counted and backed up before it is deleted.
   */
  @Kind(26)
  record FenceAppends(UUID topicId, boolean isFenced) implements DataCommand {
    /** How long a fence lasts. This is twice the time limit for the deletion of a topic. */
    public static final long DURATION_MS = 60_000;
  }

  /** Changes the configuration of the partition. */
  @Kind(3)
  record AlterPartition(UUID topicId, int partition, PartitionConfig config)
      implements OfPartition {}

  /** Deletes the partition. Also succeeds if the partition does not exist. */
  @Kind(4)
  record DropPartition(UUID topicId, int partition) implements OfPartition {}

  /**
   * Advances the log start offset, deleting the oldest records.
   *
   * @param newStartOffset the first offset to keep; ignored if it is below the current start offset
   * @param aborted the deleted records that queues count as aborted instead of expired, in offset
   *     order; see {@link TrimPlanner}
   */
  @Kind(5)
  record AdvanceLogStartOffset(
      UUID topicId, int partition, long newStartOffset, List<AbortedRange> aborted)
      implements OfPartition {
    public AdvanceLogStartOffset {
      aborted = List.copyOf(aborted);
    }

    /** Creates a command for a range in which no queue has aborted records left. */
    public AdvanceLogStartOffset(UUID topicId, int partition, long newStartOffset) {
      this(topicId, partition, newStartOffset, List.of());
    }
  }

  /**
   * A trim by retention. It has no effect if a queue has an unfinished job among the records, as
   * after a redrive that the leader has not seen when it planned the trim. Requires feature level
   * 2.
   *
   * @param webhookIds the source ids of the webhooks whose jobs there may expire
   */
  @Kind(31)
  record ExpireRecords(AdvanceLogStartOffset trim, List<Long> webhookIds) implements DataCommand {
    public ExpireRecords {
      webhookIds = List.copyOf(webhookIds);
    }
  }

  /** Compacts a range of closed segments by rewriting them with only the surviving records. */
  @Kind(6)
  record Compact(UUID topicId, int partition, Compaction compaction) implements OfSegments {}

  /**
   * Adds a completed pass to the partition's {@link CompactionHistory}.
   *
   * @param firstTombstoneOffset the offset of the first tombstone that the pass retained, or {@link
   *     Long#MAX_VALUE}
   */
  @Kind(25)
  record CompleteCompaction(
      UUID topicId, int partition, CompactionHistory.Pass pass, long firstTombstoneOffset)
      implements OfPartition {}

  /** Closes the active segment, if it has this base offset and is not empty. */
  @Kind(21)
  record RollSegment(UUID topicId, int partition, long baseOffset) implements OfSegments {}

  /**
   * Begins the copy for a later {@link EraseRecords}, and discards any other. The copy is not
   * replicated state. {@link SegmentErasure#NONE} only discards.
   */
  @Kind(22)
  record PrepareErasure(UUID topicId, int partition, SegmentErasure erasure)
      implements OfSegments {}

  /** Continues the copy of {@link PrepareErasure}, so that no single entry takes long to apply. */
  @Kind(27)
  record ContinueErasure(UUID topicId, int partition) implements OfSegments {}

  /**
   * Rewrites closed segments without some of their records. Takes effect at most once.
   *
   * @param progress what this adds to each erasure by key, by its id; empty for a compaction, or if
   *     only records below the log start offset are removed
   */
  @Kind(23)
  record EraseRecords(
      UUID topicId, int partition, SegmentErasure erasure, Map<UUID, ErasureProgress> progress)
      implements OfSegments {}

  /**
   * Records that erasures by key have nothing to remove below some offsets. Idempotent.
   *
   * @param progress by the id of the erasure; without erased events
   */
  @Kind(28)
  record AdvanceErasures(UUID topicId, int partition, Map<UUID, ErasureProgress> progress)
      implements OfSegments {}

  /** Drops the progress of erasures by key that are complete, in all partitions. Idempotent. */
  @Kind(29)
  record ForgetErasures(List<UUID> erasureIds) implements DataCommand {
    public ForgetErasures {
      erasureIds = List.copyOf(erasureIds);
    }
  }

  /**
   * Replaces the files of a closed segment with its object in the bucket; see {@link
   * LogTiering#offload}. Has no effect on a compacted partition.
   */
  @Kind(40)
  record OffloadSegment(
      UUID topicId, int partition, long baseOffset, int rewrites, RemoteSegment object)
      implements OfSegments {}

  /**
   * Makes the end of an offloaded segment local again; see {@link LogTiering#recall}. Idempotent.
   */
  @Kind(41)
  record RecallBatches(UUID topicId, int partition, LogTiering.Recall recall)
      implements OfSegments {}

  /**
   * Takes up space in the journal, so that the open journal segment is closed and can be purged.
   * Changes no state.
   */
  @Kind(24)
  record Padding(int sizeBytes) implements DataCommand {}

  /**
   * Removes the state of the given HTTP producers from all partitions of the group, and rejects
   * their future appends.
   */
  @Kind(7)
  record ExpireProducers(List<Long> producerIds) implements DataCommand {
    public ExpireProducers {
      producerIds = List.copyOf(producerIds);
    }
  }

  /**
   * Frees memory by evicting the older sequences of idle HTTP producers from all partitions of the
   * group.
   *
   * @param idleBeforeMs the cutoff, compared with entry append times. A producer keeps all its
   *     sequences in partitions that it has used at or after this time
   * @param keepCount the number of latest sequences to keep per producer, at least 0
   */
  @Kind(8)
  record EvictSequences(long idleBeforeMs, int keepCount) implements DataCommand {
    public EvictSequences {
      if (keepCount < 0) {
        throw new IllegalArgumentException("keepCount must not be negative: " + keepCount);
      }
    }
  }

  /**
   * Removes the state of idle producers that are not registered in the metadata. A Kafka producer
   * that resumes receives an error and starts a new epoch. An HTTP producer simply continues.
   *
   * @param kind {@code KAFKA_PRODUCER_STATE} or {@code HTTP_PRODUCER_STATE}
   * @param idleBeforeMs the cutoff, compared with entry append times. A producer keeps its state in
   *     partitions that it has appended to at or after this time
   * @param owner if present, only this owner's producers are removed
   */
  @Kind(11)
  record ExpireIdleProducers(StateKind kind, long idleBeforeMs, Optional<Owner> owner)
      implements DataCommand {
    /** The kinds of state that this command removes. */
    public static final List<StateKind> KINDS =
        List.of(StateKind.KAFKA_PRODUCER_STATE, StateKind.HTTP_PRODUCER_STATE);

    public ExpireIdleProducers {
      if (!KINDS.contains(kind)) {
        throw new IllegalArgumentException("not a kind of producer state: " + kind);
      }
    }

    /** Creates a command for the producers of all owners. */
    public ExpireIdleProducers(StateKind kind, long idleBeforeMs) {
      this(kind, idleBeforeMs, Optional.empty());
    }
  }

  /**
   * Transfers partitions to the group's children, which start from the partitions' state at this
   * entry. Only the first such command for a split takes effect.
   *
   * @param groupCount the number of data groups in the cluster after the split
   * @param children the partitions to transfer, by child group number; partitions that this group
   *     does not have are ignored
   */
  @Kind(15)
  record SplitGroup(int groupCount, SortedMap<Integer, List<PartitionId>> children)
      implements DataCommand {}

  /**
   * Deletes the split checkpoints, and the parent's copy of the transferred partitions.
   *
   * @param groupCount identifies the split by the number of data groups after it
   */
  @Kind(16)
  record DropSplitCheckpoints(int groupCount) implements DataCommand {}

  /** Applies a serialized {@link TransactionCommand}. */
  @Kind(17)
  record OfTransaction(ByteBuffer payload) implements DataCommand {
    public static OfTransaction of(TransactionCommand command) {
      return new OfTransaction(ByteBuffer.wrap(TransactionCodec.write(command)));
    }
  }

  /** Replaces the limits on the group's state. State that exceeds a new limit cannot grow. */
  @Kind(18)
  record SetLimits(StateLimits limits) implements DataCommand {}

  /**
   * Has every replica hash its state at this position in the journal. Changes no replicated state.
   *
   * @param checkId the key for {@code SegmentSource.stateDigest}
   */
  @Kind(19)
  record DigestState(long checkId) implements DataCommand {}
}
