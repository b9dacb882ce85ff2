package io.ottla.state.producer;

import io.ottla.state.producer.SequenceCheckResult.AppendedBefore;
import io.ottla.state.producer.SequenceCheckResult.Fenced;
import io.ottla.state.producer.SequenceCheckResult.Gap;
import io.ottla.state.producer.SequenceCheckResult.Next;
import io.ottla.state.producer.SequenceCheckResult.Repeated;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;

/**
 * What one partition knows of one Kafka producer. Immutable.
 *
 * <h2>Always true</h2>
 *
 * The partition has each record of the producer's epoch from sequence 0 to {@link #lastSequence}
 * exactly once, and in the order of the sequences. It has no other record of this epoch. This holds
 * because an epoch begins with sequence 0, and each further batch begins where the one before
 * ended.
 *
 * <p>So a sequence that is not above the last one is certainly there. Kafka itself takes any
 * sequence from a producer that it does not know. That would lose records here, where the next
 * batch of a connection is on its way before the first is answered. If the first one is refused,
 * the next one would be taken as the beginning.
 *
 * <p>There is one exception: a producer that goes on from a deleted topic begins with its oldest
 * batch ({@link DedupToken.OfBatch}). All of the above then holds from that batch on, and nothing
 * in front of it is called appended.
 *
 * <h2>What is remembered</h2>
 *
 * The last {@link #BATCHES} batches with their offsets. A client has at most so many under way, so
 * each retry is found among them.
 */
final class KafkaProducerState {
  /** The most batches that are remembered, and that a client has under way. */
  static final int BATCHES = 5;

  /**
   * The heap bytes of an instance besides its batches: the object, the array's header, and its
   * place in a map with its key.
   */
  private static final int OVERHEAD_BYTES = 144;

  /** The longs for each batch: both sequences in one, then the base offset. */
  private static final int LONGS = 2;

  /**
   * The distance from which a sequence counts as lying ahead and not behind. Sequences begin again
   * after {@link Integer#MAX_VALUE}, so each number lies on both sides.
   */
  private static final int HALF = 1 << 30;

  private final short epoch;
  private final long lastUsedMs;

  /** Whether the partition has the epoch from sequence 0 on. */
  private final boolean isFromZero;

  /** The batches, the oldest first; at least one. Nobody changes the array. */
  private final long[] batches;

  private KafkaProducerState(short epoch, boolean isFromZero, long lastUsedMs, long[] batches) {
    this.isFromZero = isFromZero;
    this.epoch = epoch;
    this.lastUsedMs = lastUsedMs;
    this.batches = batches;
  }

  /** Returns what is to be done with a batch of a producer that the partition does not know. */
  static SequenceCheckResult judgeFirst(BatchSequence batch) {
    return batch.first() == 0 ? new Next() : new Gap();
  }

  /**
   * Returns the state after the first batch of an unknown producer.
   *
   * @param nowMs the time of the batch's entry
   */
  static KafkaProducerState begin(BatchSequence batch, long baseOffset, long nowMs) {
    return new KafkaProducerState(
        batch.epoch(), batch.first() == 0, nowMs, new long[] {packed(batch), baseOffset});
  }

  /** Returns what is to be done with a batch of this producer. */
  SequenceCheckResult judge(BatchSequence batch) {
    if (batch.epoch() != epoch) {
      return batch.epoch() < epoch ? new Fenced() : judgeFirst(batch);
    }
    for (int i = 0; i < batches.length; i += LONGS) {
      if (batches[i] == packed(batch)) {
        return new Repeated(batches[i + 1]);
      }
    }
    if (batch.first() == BatchSequence.after(lastSequence(), 1)) {
      return new Next();
    }
    // Only plain numbers are compared. After the sequences have begun again, a higher number may be
    // an old one or one that is still to come. A retry that is older than the remembered batches
    // does not exist then, and to call a record appended that is not would lose it.
    boolean isBehind =
        isFromZero
            && batch.first() <= batch.last()
            && batch.last() <= lastSequence()
            && lastSequence() - batch.first() < HALF;
    return isBehind ? new AppendedBefore() : new Gap();
  }

  /** Returns the state after a batch is appended, for which {@link #judge} said {@link Next}. */
  KafkaProducerState plus(BatchSequence batch, long baseOffset, long nowMs) {
    require(judge(batch) instanceof Next, batch);
    if (batch.epoch() != epoch) {
      return begin(batch, baseOffset, Math.max(lastUsedMs, nowMs));
    }
    if (baseOffset <= batches[batches.length - 1]) {
      throw new IllegalStateException("offsets go back: %s at %d".formatted(batch, baseOffset));
    }
    int kept = Math.min(batches.length, (BATCHES - 1) * LONGS);
    long[] more = new long[kept + LONGS];
    System.arraycopy(batches, batches.length - kept, more, 0, kept);
    more[kept] = packed(batch);
    more[kept + 1] = baseOffset;
    return new KafkaProducerState(epoch, isFromZero, Math.max(lastUsedMs, nowMs), more);
  }

  private static void require(boolean isNext, BatchSequence batch) {
    if (!isNext) {
      throw new IllegalStateException("a batch out of its order was appended: " + batch);
    }
  }

  short epoch() {
    return epoch;
  }

  /** Returns the sequence of the last record of the epoch. */
  int lastSequence() {
    return (int) batches[batches.length - LONGS];
  }

  /** Returns the time at which the producer's last batch was appended, according to its entry. */
  long lastUsedMs() {
    return lastUsedMs;
  }

  /** Returns the heap bytes that the state takes. */
  int sizeBytes() {
    return OVERHEAD_BYTES + batches.length * Long.BYTES;
  }

  private static long packed(BatchSequence batch) {
    return (long) batch.first() << Integer.SIZE | batch.last();
  }

  /**
   * Writes the state in this format:
   *
   * <pre>{@code
   * short epoch | long lastUsedMs | byte count | count × (int first | int last | long baseOffset)
   * }</pre>
   *
   * The count is negative if the partition does not have the epoch from sequence 0 on.
   */
  void writeTo(DataOutputStream out) throws IOException {
    out.writeShort(epoch);
    out.writeLong(lastUsedMs);
    out.writeByte((isFromZero ? 1 : -1) * batches.length / LONGS);
    for (long number : batches) {
      out.writeLong(number);
    }
  }

  /** Reads the state of a producer, and checks that its batches follow each other. */
  static KafkaProducerState readFrom(long producerId, DataInputStream in) throws IOException {
    short epoch = in.readShort();
    long lastUsedMs = in.readLong();
    int signedCount = in.readByte();
    int count = Math.abs(signedCount);
    if (producerId < 0 || epoch < 0 || count < 1 || count > BATCHES) {
      throw new CorruptEntryException(
          "producer makes no sense: id=%d epoch=%d batches=%d".formatted(producerId, epoch, count));
    }
    long[] batches = new long[count * LONGS];
    for (int i = 0; i < batches.length; i += LONGS) {
      batches[i] = in.readLong();
      batches[i + 1] = in.readLong();
      int first = (int) (batches[i] >>> Integer.SIZE);
      boolean follows =
          i == 0
              || (first == BatchSequence.after((int) batches[i - LONGS], 1)
                  && batches[i + 1] > batches[i - 1]);
      if (!follows || first < 0 || (int) batches[i] < 0) {
        throw new CorruptEntryException("batches of producer %d have gaps".formatted(producerId));
      }
    }
    return new KafkaProducerState(epoch, signedCount > 0, lastUsedMs, batches);
  }
}
