package io.ottla.service.coordinator;

import io.ottla.cluster.append.Event;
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
 * Records of decisions that are appended together. The round is filled and closed under the
 * runner's lock, then only read. {@link #settle} and {@link #await} are thread-safe.
 */
final class CoordinatorBatch {
  private static final int FULL_BYTES = 512 * 1024;

  /**
   * The longest wait for the outcome. Several rounds may come first, and each may take ten seconds.
   */
  private static final long PATIENCE_SECONDS = 30;

  private final List<Event> events = new ArrayList<>();
  private final List<MemberKey> changedMembers = new ArrayList<>();
  private final CompletableFuture<RoundFate> fate = new CompletableFuture<>();
  private CommitTransaction promise = CommitTransaction.EMPTY;
  private int sizeBytes;
  private long upTo;
  private boolean closed;

  /** The fate of a round. */
  enum RoundFate {
    /** The records are on the disks of a majority, and are applied. */
    COMMITTED,
    /** The records were not appended and never will be. The same can be decided again. */
    REFUSED,
    /** The records may have been appended, or may still be. */
    UNKNOWN
  }

  /** Returns whether these records may join the round. They are never divided between rounds. */
  boolean hasRoomFor(DecidedRecords records, CommitTransaction beside) {
    return !closed
        && (promise.dedupToken().isEmpty() || beside.dedupToken().isEmpty())
        && sizeBytes < FULL_BYTES
        && (events.isEmpty()
            || sizeBytes + records.sizeBytes() + beside.sizeBytes() <= DecidedRecords.MOST_BYTES);
  }

  void add(DecidedRecords records, CommitTransaction beside) {
    promise = beside.equals(CommitTransaction.EMPTY) ? promise : promise.merge(beside);
    sizeBytes += records.sizeBytes() + beside.sizeBytes();
    events.addAll(records.events());
    changedMembers.addAll(records.changedMembers());
  }

  /** Notes that all records of the decisions up to this one are in this round or an earlier one. */
  void decidedUpTo(long sequence) {
    upTo = sequence;
  }

  long upTo() {
    return upTo;
  }

  /** Closes the round, because it is being sent. */
  void close() {
    closed = true;
  }

  boolean isClosed() {
    return closed;
  }

  /** Returns what the transactions of this round promise beside their commits. */
  CommitTransaction promise() {
    return promise;
  }

  List<Event> events() {
    return events;
  }

  /** The members whose assignment this round changes. Their waiting polls are woken. */
  List<MemberKey> changedMembers() {
    return changedMembers;
  }

  /** Sets the outcome; only the first call has an effect. */
  void settle(RoundFate known) {
    fate.complete(known);
  }

  /**
   * Waits for {@link #settle}, for a limited time. The fate is unknown after that time, or after an
   * interrupt; the thread then stays interrupted.
   */
  RoundFate await() {
    try {
      return fate.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      return RoundFate.UNKNOWN;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return RoundFate.UNKNOWN;
    } catch (ExecutionException e) {
      throw new IllegalStateException("it is settled with a word, never with an exception", e);
    }
  }

  /**
   * Records of one decision that are appended together or not at all. Nobody changes them after
   * {@link #of(List)} has made them.
   *
   * @param events the records as they are stored
   * @param changedMembers the members whose assignment they change
   * @param sizeBytes the size of all keys and values
   */
  record DecidedRecords(List<Event> events, List<MemberKey> changedMembers, int sizeBytes) {
    /** The largest size of records that are kept together. One entry of the journal holds them. */
    static final int MOST_BYTES = 3 << 20;

    /**
     * Returns a decision's records, in one piece if they fit into one entry. Larger decisions are
     * cut, between two groups if possible. Only decisions that any prefix leaves valid may be so
     * large.
     */
    static List<DecidedRecords> of(List<GroupRecord> records) {
      List<DecidedRecords> pieces = new ArrayList<>();
      DecidedRecords piece = empty();
      DecidedRecords ofGroup = empty();
      String group = "";
      for (GroupRecord record : records) {
        DecidedRecords one = of(record);
        if (!record.group().equals(group) || ofGroup.sizeBytes + one.sizeBytes > MOST_BYTES) {
          piece = join(pieces, piece, ofGroup);
          ofGroup = empty();
          group = record.group();
        }
        ofGroup = ofGroup.plus(one);
      }
      pieces.add(join(pieces, piece, ofGroup));
      return pieces;
    }

    /** Returns the piece with more records. If they do not fit, the piece is finished first. */
    private static DecidedRecords join(
        List<DecidedRecords> pieces, DecidedRecords piece, DecidedRecords more) {
      if (piece.sizeBytes + more.sizeBytes <= MOST_BYTES) {
        return piece.plus(more);
      }
      pieces.add(piece);
      return more;
    }

    private static DecidedRecords empty() {
      return new DecidedRecords(new ArrayList<>(), new ArrayList<>(), 0);
    }

    private DecidedRecords plus(DecidedRecords more) {
      events.addAll(more.events);
      changedMembers.addAll(more.changedMembers);
      return new DecidedRecords(events, changedMembers, sizeBytes + more.sizeBytes);
    }

    private static DecidedRecords of(GroupRecord record) {
      ByteBuffer key = GroupRecordJson.key(record);
      ByteBuffer value = GroupRecordJson.value(record).orElse(null);
      int sizeBytes = key.remaining() + (value == null ? 0 : value.remaining());
      List<MemberKey> changed =
          switch (record) {
            case GroupRecord.MemberSet set ->
                List.of(new MemberKey(set.group(), set.member().id()));
            case GroupRecord.MemberRemoved gone ->
                List.of(new MemberKey(gone.group(), gone.memberId()));
            case GroupRecord.GroupSet _,
                GroupRecord.GroupRemoved _,
                GroupRecord.OffsetSet _,
                GroupRecord.OffsetRemoved _,
                GroupRecord.Unknown _ ->
                List.of();
          };
      Event event = new Event(null, key, value, List.of(), Event.NO_TIMESTAMP);
      return new DecidedRecords(List.of(event), changed, sizeBytes);
    }
  }
}
