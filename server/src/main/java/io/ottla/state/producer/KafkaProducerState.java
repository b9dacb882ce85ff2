package io.ottla.state.producer;

import io.ottla.platform.codec.BinaryWriter;
import io.ottla.platform.codec.CorruptEntryException;
import io.ottla.platform.codec.StandardCodecs;
import io.ottla.state.producer.SequenceCheckResult.Duplicate;
import io.ottla.state.producer.SequenceCheckResult.Fenced;
import io.ottla.state.producer.SequenceCheckResult.Gap;
import io.ottla.state.producer.SequenceCheckResult.InOrder;
import io.ottla.state.producer.SequenceCheckResult.OldDuplicate;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * The sequence state of one idempotent Kafka producer in one partition. Immutable.
 *
 * <p>Retains the sequence ranges and offsets of the last {@link #MAX_BATCHES} batches. A client
 * never has more batches in flight, so every retry of an appended batch matches one of them.
 *
 * <h2>Invariant</h2>
 *
 * For the current epoch, the partition has appended exactly the records from sequence 0 to {@link
 * #lastSequence}, each once and in order. This holds because an epoch must start at sequence 0, and
 * each batch must continue where the previous one ended. Any sequence number up to the last one is
 * therefore a duplicate.
 *
 * <p>This is stricter than Kafka, which accepts any initial sequence number from an unknown
 * producer. Here that would lose records, because a connection's batches are pipelined: if the
 * first batch were rejected, the second would be accepted as the start of the sequence.
 *
 * <p>The exception is a producer that continues after its topic was deleted and recreated, or after
 * its state was evicted between two transactions. It starts with its oldest unacknowledged batch;
 * see {@link DedupToken.OfBatch}. The invariant then holds from that batch onwards, and earlier
 * sequence numbers are never reported as duplicates. The same applies after a loss of records.
 */
final class KafkaProducerState {
  /**
   * The number of batches retained, which equals a client's maximum number of batches in flight.
   */
  static final int MAX_BATCHES = 5;

  /** The heap usage with {@link #MAX_BATCHES} batches: this object, its array and a list slot. */
  static final int HEAP_BYTES = 144;

  /**
   * Each batch takes two longs: the packed first and last sequence numbers, then the base offset.
   */
  private static final int LONGS_PER_BATCH = 2;

  /**
   * Sequence numbers wrap around after {@link Integer#MAX_VALUE}, so their order is ambiguous. A
   * number that is at least this far below the last one is treated as a future one.
   */
  private static final int HALF_SEQUENCE_SPACE = 1 << 30;

  private final long producerId;
  private final String ownerId;
  private final short epoch;
  private final long lastUsedMs;

  /** Whether the partition has all records of this epoch from sequence 0 on. */
  private final boolean startsAtZero;

  /** One or more batches, oldest first. Never modified. */
  private final long[] batches;

  private KafkaProducerState(
      long producerId,
      String ownerId,
      short epoch,
      boolean startsAtZero,
      long lastUsedMs,
      long[] batches) {
    this.producerId = producerId;
    this.ownerId = ownerId;
    this.startsAtZero = startsAtZero;
    this.epoch = epoch;
    this.lastUsedMs = lastUsedMs;
    this.batches = batches;
  }

  /** Validates the first batch of a new producer or epoch. */
  static SequenceCheckResult checkFirstBatch(BatchSequence batch) {
    return batch.first() == 0 ? new InOrder() : new Gap();
  }

  /**
   * Returns the state after the first batch of a new producer or epoch.
   *
   * @param nowMs the append time of the batch's entry
   */
  static KafkaProducerState ofFirstBatch(
      String ownerId, BatchSequence batch, long baseOffset, long nowMs) {
    return new KafkaProducerState(
        batch.producerId(),
        ownerId,
        batch.epoch(),
        batch.first() == 0,
        nowMs,
        new long[] {packSequences(batch), baseOffset});
  }

  /** Validates the epoch and sequence numbers of a batch from this producer. */
  SequenceCheckResult checkSequence(BatchSequence batch) {
    if (batch.epoch() != epoch) {
      return batch.epoch() < epoch ? new Fenced() : checkFirstBatch(batch);
    }
    for (int i = 0; i < batches.length; i += LONGS_PER_BATCH) {
      if (batches[i] == packSequences(batch)) {
        return new Duplicate(batches[i + 1]);
      }
    }
    if (batch.first() == BatchSequence.increment(lastSequence(), 1)) {
      return new InOrder();
    }
    // Compare without wraparound. After a wrap, a higher number could be either old or still to
    // come, and wrongly reporting it as a duplicate would lose records. Reporting a gap is safe,
    // because no retry is older than the retained batches in that case.
    boolean isOldDuplicate =
        startsAtZero
            && batch.first() <= batch.last()
            && batch.last() <= lastSequence()
            && lastSequence() - batch.first() < HALF_SEQUENCE_SPACE;
    return isOldDuplicate ? new OldDuplicate() : new Gap();
  }

  /**
   * Returns the state after appending a batch for which {@link #checkSequence} returned {@link
   * InOrder}.
   */
  KafkaProducerState withBatch(BatchSequence batch, long baseOffset, long nowMs) {
    requireInOrder(checkSequence(batch) instanceof InOrder, batch);
    if (batch.epoch() != epoch) {
      return ofFirstBatch(ownerId, batch, baseOffset, Math.max(lastUsedMs, nowMs));
    }
    if (baseOffset <= batches[batches.length - 1]) {
      throw new IllegalStateException(
          "base offset did not increase: batch=%s baseOffset=%d".formatted(batch, baseOffset));
    }
    int keptLength = Math.min(batches.length, (MAX_BATCHES - 1) * LONGS_PER_BATCH);
    long[] newBatches = new long[keptLength + LONGS_PER_BATCH];
    System.arraycopy(batches, batches.length - keptLength, newBatches, 0, keptLength);
    newBatches[keptLength] = packSequences(batch);
    newBatches[keptLength + 1] = baseOffset;
    return new KafkaProducerState(
        producerId, ownerId, epoch, startsAtZero, Math.max(lastUsedMs, nowMs), newBatches);
  }

  /**
   * Returns the state in which no record at the offsets {@code [first, end)} counts as appended, or
   * empty if the last batch has such a record.
   */
  Optional<KafkaProducerState> withoutRecordsAt(long first, long end) {
    int keptFrom = 0;
    for (int i = 0; i < batches.length; i += LONGS_PER_BATCH) {
      // The mask accounts for sequence numbers that wrap around within the batch.
      int span = ((int) batches[i] - (int) (batches[i] >>> Integer.SIZE)) & Integer.MAX_VALUE;
      long baseOffset = batches[i + 1];
      if (baseOffset < end && first <= baseOffset + span) {
        keptFrom = i + LONGS_PER_BATCH;
      }
    }
    long[] kept = Arrays.copyOfRange(batches, keptFrom, batches.length);
    return kept.length == 0
        ? Optional.empty()
        : Optional.of(new KafkaProducerState(producerId, ownerId, epoch, false, lastUsedMs, kept));
  }

  private static void requireInOrder(boolean isInOrder, BatchSequence batch) {
    if (!isInOrder) {
      throw new IllegalStateException("batch was appended out of order: " + batch);
    }
  }

  long producerId() {
    return producerId;
  }

  String ownerId() {
    return ownerId;
  }

  short epoch() {
    return epoch;
  }

  /** Returns the sequence number of the last appended record. */
  int lastSequence() {
    return (int) batches[batches.length - LONGS_PER_BATCH];
  }

  /** Returns the append time of the producer's last batch. */
  long lastUsedMs() {
    return lastUsedMs;
  }

  private static long packSequences(BatchSequence batch) {
    return (long) batch.first() << Integer.SIZE | batch.last();
  }

  /**
   * Serializes the state.
   *
   * <pre>{@code
   * long producerId | short epoch | long lastUsedMs
   * | byte count | count × (int first | int last | long baseOffset) | UTF owner
   * }</pre>
   *
   * The count is negated unless the partition has all records of the epoch from sequence 0 on.
   */
  void writeTo(BinaryWriter out) {
    out.putLong(producerId);
    out.putShort(epoch);
    out.putLong(lastUsedMs);
    out.putByte((startsAtZero ? 1 : -1) * batches.length / LONGS_PER_BATCH);
    for (long value : batches) {
      out.putLong(value);
    }
    out.putString(ownerId);
  }

  /** Deserializes a producer's state, and verifies that its batches are contiguous. */
  static KafkaProducerState readFrom(ByteBuffer in) throws CorruptEntryException {
    long producerId = in.getLong();
    short epoch = in.getShort();
    long lastUsedMs = in.getLong();
    int signedCount = in.get();
    int count = Math.abs(signedCount);
    if (producerId < 0 || epoch < 0 || count < 1 || count > MAX_BATCHES) {
      throw new CorruptEntryException(
          "invalid producer state: id=%d epoch=%d batches=%d".formatted(producerId, epoch, count));
    }
    long[] batches = new long[count * LONGS_PER_BATCH];
    for (int i = 0; i < batches.length; i += LONGS_PER_BATCH) {
      batches[i] = in.getLong();
      batches[i + 1] = in.getLong();
      int first = (int) (batches[i] >>> Integer.SIZE);
      boolean isContiguous =
          i == 0
              || (first == BatchSequence.increment((int) batches[i - LONGS_PER_BATCH], 1)
                  && batches[i + 1] > batches[i - 1]);
      if (!isContiguous || first < 0 || (int) batches[i] < 0) {
        throw new CorruptEntryException(
            "batches of producer %d are not contiguous".formatted(producerId));
      }
    }
    String ownerId = StandardCodecs.readString(in).intern();
    return new KafkaProducerState(producerId, ownerId, epoch, signedCount > 0, lastUsedMs, batches);
  }
}
