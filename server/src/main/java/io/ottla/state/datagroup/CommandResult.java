package io.ottla.state.datagroup;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.state.limit.LimitExceeded;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.SequenceProgress;
import io.ottla.state.queue.QueueResult;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionalId;
import io.ottla.storage.record.RecordBatch;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@link DataCommand}, or of one request's append to a partition. Immutable.
 *
 * <p>The state machine produces the result of each command that it applies, identically on all
 * replicas. The accumulator produces the results of appends that fail before that point.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface CommandResult {
  CommandResult DONE = new Done();
  CommandResult NO_SUCH_PARTITION =
      new NotAppended(Reason.NO_SUCH_PARTITION, "the partition does not exist");
  CommandResult INVALID_BATCH =
      new NotAppended(Reason.INVALID_BATCH, "the record batch is malformed");
  CommandResult SEQUENCE_TOO_OLD =
      new NotAppended(
          Reason.SEQUENCE_TOO_OLD,
          "the result for this sequence is no longer retained, because it is too old or events were"
              + " lost: look for its events, and send the missing ones with a new sequence");
  CommandResult PRODUCER_EXPIRED =
      new NotAppended(Reason.PRODUCER_EXPIRED, "the producer has expired or was deleted");
  CommandResult APPENDED_BEFORE =
      new NotAppended(Reason.APPENDED_BEFORE, "the partition already contains these records");
  CommandResult SEQUENCE_GAP =
      new NotAppended(
          Reason.SEQUENCE_GAP,
          "the sequence number is out of order: earlier records from this producer are missing");
  CommandResult PRODUCER_FENCED =
      new NotAppended(Reason.PRODUCER_FENCED, "the producer has been fenced by a higher epoch");
  CommandResult STALE_PARTITION_COUNT =
      new NotAppended(Reason.STALE_PARTITION_COUNT, "partitions were added during the request");
  CommandResult IDS_CHANGED =
      new NotAppended(Reason.IDS_NOT_CHECKED, "other event ids were stored during the request");

  CommandResult HELD = new NotAppended(Reason.DOES_NOT_APPLY, "a queue needs these records");
  CommandResult NOT_COMPACTED =
      new NotAppended(
          Reason.DOES_NOT_APPLY, "the partition's cleanup policy or segments have changed");

  /**
   * Returns the error for a batch whose required base offset is past the partition's end offset.
   */
  static CommandResult offsetGap(long endOffset) {
    return new NotAppended(Reason.DOES_NOT_APPLY, "the partition ends at offset " + endOffset);
  }

  /** A control command has taken effect, either now or on an earlier attempt. */
  @JsonTypeName("done")
  record Done() implements CommandResult {}

  /**
   * The result of a transaction command.
   *
   * @param id the resulting state of the transactional id; empty unless the command was a state
   *     transition of a transactional id
   */
  @JsonTypeName("transaction_result")
  record TransactionOutcome(TransactionResult result, Optional<TransactionalId> id)
      implements CommandResult {
    public TransactionOutcome(TransactionResult result) {
      this(result, Optional.empty());
    }
  }

  /** The result of a queue command that has one, in a partition where the queue is open. */
  @JsonTypeName("queue_result")
  record QueueOutcome(QueueResult result) implements CommandResult {}

  /**
   * The records are durable on a majority of replicas and visible to readers on the leader.
   *
   * @param baseOffset the offset of the first record; the others follow consecutively
   * @param appendTimeMs the log append time assigned to all records, or {@link
   *     RecordBatch#NO_LOG_APPEND_TIME}
   */
  @JsonTypeName("appended")
  record Appended(long baseOffset, long appendTimeMs) implements CommandResult {
    /** Creates a result for records that keep their producer timestamps. */
    public Appended(long baseOffset) {
      this(baseOffset, RecordBatch.NO_LOG_APPEND_TIME);
    }

    /** Returns the stored timestamp of a record that was sent with the given timestamp. */
    public long effectiveTimestamp(long producerTimestampMs) {
      return appendTimeMs == RecordBatch.NO_LOG_APPEND_TIME ? producerTimestampMs : appendTimeMs;
    }
  }

  /**
   * The result of an append that is deduplicated by event id.
   *
   * @param appended null if any id is a duplicate, in which case nothing was appended
   * @param duplicates the original event for each duplicate id, keyed by the duplicate's index in
   *     the append
   * @param windowMs the effective deduplication window: the partition retains all ids younger than
   *     this
   */
  @JsonTypeName("deduplicated")
  record IdsChecked(
      @Nullable Appended appended, Map<Integer, IdWindow.IdEntry> duplicates, long windowMs)
      implements CommandResult {}

  /**
   * Nothing was appended, because the partition already has events with this sequence number. They
   * may be all of the submitted events, some of them, or different ones.
   */
  @JsonTypeName("sequence_progress")
  record SequenceExists(SequenceProgress progress) implements CommandResult {}

  /**
   * Nothing was appended, because the partition already contains this exact batch.
   *
   * @param baseOffset the base offset of the original batch
   */
  @JsonTypeName("duplicate")
  record Duplicate(long baseOffset) implements CommandResult {}

  /**
   * This attempt did not append the records and never will. An earlier attempt may have appended
   * them, unless the reason rules that out.
   */
  @JsonTypeName("not_appended")
  record NotAppended(Reason reason, String detail) implements CommandResult {}

  /** The command had no effect, because it would have exceeded a limit on replicated state. */
  @JsonTypeName("over_limit")
  record OverLimit(LimitExceeded exceeded) implements CommandResult {}

  /** The outcome is unknown: the records may have been appended, or may be appended later. */
  @JsonTypeName("unknown")
  record Unknown(String detail) implements CommandResult {}

  /** The reason why nothing was appended. */
  enum Reason {
    /** No leader is currently accepting entries. Retriable. */
    NO_LEADER,
    /** The leader's term differs from the term that the caller required. */
    TERM_CHANGED,
    /** Too many bytes are queued. Retriable after a short backoff. */
    OVERLOADED,
    /** Too many of the group's brokers have full disks. Retriable once space is freed. */
    DISK_FULL,
    /** The append exceeds the maximum entry size, even on its own and compressed. */
    TOO_LARGE,
    /** The group does not have this partition yet, or no longer has it. */
    NO_SUCH_PARTITION,
    /** The partition was selected with an outdated partition count. */
    STALE_PARTITION_COUNT,
    /** The bytes are not a valid record batch. */
    INVALID_BATCH,
    /** The partition does not meet the precondition of a control command. */
    DOES_NOT_APPLY,
    /** The deadline passed while the append was still queued. */
    TIMED_OUT,
    /** The result for this sequence number is no longer retained. */
    SEQUENCE_TOO_OLD,
    /** The producer has expired, and its sequence state has been removed. */
    PRODUCER_EXPIRED,
    /**
     * The partition already contains all records of the batch, but no longer tracks their offsets.
     */
    APPENDED_BEFORE,
    /**
     * The batch's sequence does not directly follow the producer's last batch in this partition.
     */
    SEQUENCE_GAP,
    /** The producer has sent batches with a higher epoch. */
    PRODUCER_FENCED,
    /** An internal error occurred before the append was proposed. The server log has the cause. */
    FAILED,
    /** The cluster is shutting down. */
    CLOSED,
    /** The leader has not been able to look up the event ids. Retriable after a short backoff. */
    IDS_NOT_CHECKED
  }
}
