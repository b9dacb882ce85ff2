package io.ottla.service.coordinator;

import io.ottla.cluster.serving.append.Event;
import io.ottla.state.group.GroupReply.MemberKey;
import io.ottla.state.group.model.GroupRecord;
import io.ottla.state.group.model.GroupRecordJson;
import io.ottla.state.transaction.TransactionCommand.CommitTransaction;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The records of one or more coordinator decisions, appended as a single Raft entry. A batch is
 * filled and closed under the lock of {@link CoordinatorRuntime}, and is read-only afterwards.
 * {@link #complete} and {@link #await} are thread-safe.
 */
final class CoordinatorBatch {
  private static final int TARGET_SIZE_BYTES = 512 * 1024;

  /**
   * Maximum wait for the outcome. Several batches may be queued ahead, and each may take ten
   * seconds.
   */
  private static final long TIMEOUT_SECONDS = 30;

  private final List<Event> events = new ArrayList<>();
  private final List<MemberKey> changedMembers = new ArrayList<>();
  private final CompletableFuture<BatchOutcome> outcome = new CompletableFuture<>();
  private CommitTransaction transaction = CommitTransaction.EMPTY;
  private int sizeBytes;
  private long lastSequence;
  private boolean closed;

  /** The outcome of appending a batch. */
  enum BatchOutcome {
    /** The records are durable on a majority of replicas and have been applied. */
    COMMITTED,
    /** The records were not appended and never will be, so the operation can be retried. */
    REJECTED,
    /** The records may have been appended, or may be appended later. */
    UNKNOWN
  }

  /**
   * Returns whether the records and their transaction fit into this batch. They are never split
   * across batches, and a batch carries at most one dedup token.
   */
  boolean hasCapacityFor(EncodedRecords records, CommitTransaction newTransaction) {
    return !closed
        && transaction.canMerge(newTransaction)
        && sizeBytes < TARGET_SIZE_BYTES
        && (events.isEmpty()
            || sizeBytes + records.sizeBytes() + newTransaction.sizeBytes()
                <= EncodedRecords.MAX_BYTES);
  }

  void add(EncodedRecords records, CommitTransaction newTransaction) {
    transaction =
        newTransaction.equals(CommitTransaction.EMPTY)
            ? transaction
            : transaction.merge(newTransaction);
    sizeBytes += records.sizeBytes() + newTransaction.sizeBytes();
    events.addAll(records.events());
    changedMembers.addAll(records.changedMembers());
  }

  /**
   * Records that all decisions up to this sequence number are contained in this batch or an earlier
   * one.
   */
  void updateLastSequence(long sequence) {
    lastSequence = sequence;
  }

  long lastSequence() {
    return lastSequence;
  }

  /** Closes the batch to further records before it is sent. */
  void close() {
    closed = true;
  }

  boolean isClosed() {
    return closed;
  }

  /**
   * Returns this batch's transactions, merged into one command that is applied atomically with
   * their offset commits.
   */
  CommitTransaction transaction() {
    return transaction;
  }

  List<Event> events() {
    return events;
  }

  /**
   * Returns the members whose assignment this batch changes. Their polls are woken when it commits.
   */
  List<MemberKey> changedMembers() {
    return changedMembers;
  }

  /** Sets the outcome; only the first call has an effect. */
  void complete(BatchOutcome result) {
    outcome.complete(result);
  }

  /**
   * Blocks until {@link #complete} is called. Returns {@code UNKNOWN} on timeout or interruption,
   * and preserves the interrupt status.
   */
  BatchOutcome await() {
    try {
      return outcome.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      return BatchOutcome.UNKNOWN;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return BatchOutcome.UNKNOWN;
    } catch (ExecutionException e) {
      throw new IllegalStateException("a batch must never complete exceptionally", e);
    }
  }

  /**
   * Serialized records of one decision, which are appended atomically. Not modified after encoding.
   *
   * @param events the records in their stored form
   * @param changedMembers the members whose assignment the records change
   * @param sizeBytes the total size of all keys and values
   */
  record EncodedRecords(List<Event> events, List<MemberKey> changedMembers, int sizeBytes) {
    /** Maximum size of an atomic chunk of records, chosen to fit into one journal entry. */
    static final int MAX_BYTES = 3 << 20;

    /**
     * Encodes a decision's records, as a single chunk if they fit into one entry. Larger decisions
     * are split, at consumer group boundaries where possible. A decision may be that large only if
     * every prefix of its records leaves the state valid.
     */
    static List<EncodedRecords> encodeInChunks(List<GroupRecord> records) {
      List<EncodedRecords> chunks = new ArrayList<>();
      EncodedRecords chunk = empty();
      EncodedRecords groupRecords = empty();
      var writer = new GroupRecordJson.Writer();
      String group = "";
      for (GroupRecord record : records) {
        EncodedRecords encoded = record.group().equals(group) ? encode(record, writer) : null;
        if (encoded == null || groupRecords.sizeBytes + encoded.sizeBytes > MAX_BYTES) {
          chunk = appendOrRoll(chunks, chunk, groupRecords);
          groupRecords = empty();
          group = record.group();
          // A chunk may begin here, so the following records must not refer to earlier ones.
          writer = new GroupRecordJson.Writer();
          encoded = encode(record, writer);
        }
        groupRecords = groupRecords.append(encoded);
      }
      chunks.add(appendOrRoll(chunks, chunk, groupRecords));
      return chunks;
    }

    /**
     * Appends records to the current chunk and returns it. If they do not fit, adds that chunk to
     * {@code chunks} and starts a new one.
     */
    private static EncodedRecords appendOrRoll(
        List<EncodedRecords> chunks, EncodedRecords chunk, EncodedRecords additional) {
      if (chunk.sizeBytes + additional.sizeBytes <= MAX_BYTES) {
        return chunk.append(additional);
      }
      chunks.add(chunk);
      return additional;
    }

    private static EncodedRecords empty() {
      return new EncodedRecords(new ArrayList<>(), new ArrayList<>(), 0);
    }

    private EncodedRecords append(EncodedRecords additional) {
      events.addAll(additional.events);
      changedMembers.addAll(additional.changedMembers);
      return new EncodedRecords(events, changedMembers, sizeBytes + additional.sizeBytes);
    }

    private static EncodedRecords encode(GroupRecord record, GroupRecordJson.Writer writer) {
      ByteBuffer key = GroupRecordJson.key(record);
      ByteBuffer value = writer.value(record).orElse(null);
      int sizeBytes = key.remaining() + (value == null ? 0 : value.remaining());
      List<MemberKey> changed =
          switch (record) {
            case GroupRecord.MemberSet set ->
                List.of(new MemberKey(set.group(), set.member().id()));
            case GroupRecord.MemberRemoved removed ->
                List.of(new MemberKey(removed.group(), removed.memberId()));
            case GroupRecord.GroupSet _,
                GroupRecord.GroupRemoved _,
                GroupRecord.OffsetSet _,
                GroupRecord.OffsetRemoved _ ->
                List.of();
          };
      Event event = new Event(null, key, value, List.of(), Event.NO_TIMESTAMP);
      return new EncodedRecords(List.of(event), changed, sizeBytes);
    }
  }
}
