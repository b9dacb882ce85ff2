package io.ottla.state.partition;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonTypeName;
import io.ottla.state.producer.IdWindow;
import io.ottla.state.producer.SequenceProgress;
import io.ottla.state.queue.QueueState.WorkResult;
import io.ottla.state.transaction.TransactionResult;
import io.ottla.state.transaction.TransactionalId;
import io.ottla.storage.record.RecordBatch;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of a {@link DataCommand}, or of one request's share of a batch. Immutable.
 *
 * <p>The store gives the outcome of each command that it applies, and all replicas give the same
 * one. The accumulator gives the outcome of all that did not get so far.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
public sealed interface CommandResult {
  CommandResult DONE = new Done();
  CommandResult NO_SUCH_PARTITION =
      new NotAppended(Reason.NO_SUCH_PARTITION, "the partition does not exist");
  CommandResult INVALID_BATCH =
      new NotAppended(Reason.INVALID_BATCH, "the batch is not well-formed");
  CommandResult SEQUENCE_TOO_OLD =
      new NotAppended(Reason.SEQUENCE_TOO_OLD, "what became of this sequence is forgotten");
  CommandResult PRODUCER_EXPIRED =
      new NotAppended(
          Reason.PRODUCER_EXPIRED, "the producer was idle for too long and is forgotten");
  CommandResult APPENDED_BEFORE =
      new NotAppended(Reason.APPENDED_BEFORE, "the partition has these records already");
  CommandResult SEQUENCE_GAP =
      new NotAppended(Reason.SEQUENCE_GAP, "the producer's records before these are missing");
  CommandResult PRODUCER_FENCED =
      new NotAppended(Reason.PRODUCER_FENCED, "the producer has a higher epoch by now");
  CommandResult NOT_COMPACTED =
      new NotAppended(Reason.DOES_NOT_APPLY, "the partition's policy or its segments have changed");

  /** Returns the refusal of a batch that must begin behind the partition's end. */
  static CommandResult offsetsMissing(long endOffset) {
    return new NotAppended(Reason.DOES_NOT_APPLY, "the partition ends at offset " + endOffset);
  }

  /** A control command was carried out, now or earlier. */
  @JsonTypeName("done")
  record Done() implements CommandResult {}

  /**
   * The verdict on a change of transactions. A step of a transactional id also tells what the id is
   * afterwards.
   */
  @JsonTypeName("transaction_result")
  record Ruled(TransactionResult verdict, Optional<TransactionalId> id) implements CommandResult {
    public Ruled(TransactionResult verdict) {
      this(verdict, Optional.empty());
    }
  }

  /** A queue has applied acks, and has given events. */
  @JsonTypeName("queue_result")
  record Worked(WorkResult result) implements CommandResult {}

  /**
   * The share is on disk at a majority of the replicas, and the leader shows it to readers.
   *
   * @param baseOffset the offset of its first record; the others follow without gaps
   * @param appendTimeMs the time that all its records got, or {@link
   *     RecordBatch#NO_LOG_APPEND_TIME}
   */
  @JsonTypeName("appended")
  record Appended(long baseOffset, long appendTimeMs) implements CommandResult {
    /** Creates the result for records that keep their times. */
    public Appended(long baseOffset) {
      this(baseOffset, RecordBatch.NO_LOG_APPEND_TIME);
    }

    /** Returns the time of a record that was sent with this time. */
    public long timeOf(long ownMs) {
      return appendTimeMs == RecordBatch.NO_LOG_APPEND_TIME ? ownMs : appendTimeMs;
    }
  }

  /**
   * The partition has looked up the ids of the share's events.
   *
   * @param appended null if any id is known; nothing of the share was appended then
   * @param known the earlier events with these ids, by the index of the event in the share
   * @param windowMs the age up to which the partition has all its ids
   */
  @JsonTypeName("deduplicated")
  record ByIds(@Nullable Appended appended, Map<Integer, IdWindow.Remembered> known, long windowMs)
      implements CommandResult {}

  /**
   * The share was not appended now, as the partition already has events of its sequence. These may
   * be all events of the share, some of them, or different ones.
   */
  @JsonTypeName("sequence_progress")
  record Known(SequenceProgress progress) implements CommandResult {}

  /**
   * The share was not appended now, as the partition already has exactly this batch.
   *
   * @param baseOffset the offset of its first record
   */
  @JsonTypeName("duplicate")
  record Repeated(long baseOffset) implements CommandResult {}

  /**
   * The share was not and will not be appended by this attempt. Only the reason may tell whether an
   * earlier attempt appended it.
   */
  @JsonTypeName("not_appended")
  record NotAppended(Reason reason, String detail) implements CommandResult {}

  /** The share may have been appended, or may still be. */
  @JsonTypeName("unknown")
  record Unknown(String detail) implements CommandResult {}

  /** The reasons for which nothing was appended. */
  enum Reason {
    /** No leader accepts entries now; the same request may succeed soon. */
    NO_LEADER,
    /** The leader's term is not the term that the caller asked for. */
    TERM_CHANGED,
    /** Too many bytes are queued; the same request may succeed in a second. */
    OVERLOADED,
    /** The partition has no room for more delayed events. */
    TOO_MANY_DELAYED,
    /** The leader has no memory for one more producer. */
    TOO_MANY_PRODUCERS,
    /**
     * The disks of too many of the group's brokers are full; the same request may succeed once they
     * have space.
     */
    DISK_FULL,
    /** The share does not fit into an entry, even alone and compressed. */
    TOO_LARGE,
    /** The group does not have this partition yet, or no longer has it. */
    NO_SUCH_PARTITION,
    /** The bytes are not a record batch. */
    INVALID_BATCH,
    /** The partition is not as a control command expects it. */
    DOES_NOT_APPLY,
    /** The deadline passed while the share was still queued. */
    TIMED_OUT,
    /** The outcome of this sequence is no longer remembered. */
    SEQUENCE_TOO_OLD,
    /** The producer has expired and its sequences are no longer remembered. */
    PRODUCER_EXPIRED,
    /** The partition has all records of the batch already, and has forgotten their offsets. */
    APPENDED_BEFORE,
    /** The batch does not follow the last one that the partition has of its producer. */
    SEQUENCE_GAP,
    /** The producer has sent batches with a higher epoch. */
    PRODUCER_FENCED,
    /** This process failed before it sent the share; its log has the cause. */
    FAILED,
    /** The cluster is closing. */
    CLOSED
  }
}
