package io.ottla.state.transaction;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.ottla.state.limit.StateKind;
import io.ottla.state.limit.StateLimits;
import io.ottla.state.producer.KafkaProducerStates;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/**
 * Rejects late writes for the transactions that have ended in a participant group, in bounded
 * space. Modified by the apply thread; any thread may read it.
 *
 * <p>The least recently updated fences are evicted, and only their highest transaction number is
 * retained, as a watermark. Transaction numbers are start times, so a new transaction is normally
 * above the watermark. Otherwise it can write once its coordinator has confirmed that it is open.
 *
 * <p>Invariant: the number of every transaction that has ended in this group is at most that of its
 * producer's fence or, if the producer has no fence, at most the watermark. This does not depend on
 * clocks.
 */
public final class TransactionFences {
  private static final int FENCE_BYTES = 112;

  /** Ended transactions leave at most a third of the limit on Kafka producer state occupied. */
  private static final int PRODUCER_STATE_DIVISOR = 3;

  // Guarded by this.
  private final SequencedMap<Long, Fence> byProducerId = new LinkedHashMap<>();
  private long watermark;
  private long partitionCount;

  /**
   * The fence of one producer.
   *
   * @param transactionNumber the producer's transactions up to this number have ended
   * @param partitionCount the number of partitions that then had sequence state for the producer
   */
  public record Fence(
      @JsonProperty("producer_id") long producerId,
      @JsonProperty("transaction_number") long transactionNumber,
      @JsonProperty("partition_count") int partitionCount) {}

  /** The fences as stored in a checkpoint, least recently updated first. */
  public record FencesSnapshot(
      @JsonProperty("watermark") long watermark, @JsonProperty("fences") List<Fence> fences) {}

  /** Returns whether the transaction has definitely ended. */
  public synchronized boolean isFenced(long producerId, long transactionNumber) {
    Fence fence = byProducerId.get(producerId);
    return fence != null && transactionNumber <= fence.transactionNumber();
  }

  /** Returns whether an evicted fence may have covered the transaction. */
  public synchronized boolean mayHaveEvicted(long producerId, long transactionNumber) {
    return transactionNumber <= watermark && !byProducerId.containsKey(producerId);
  }

  /**
   * Records the end of a transaction, and evicts other fences as necessary.
   *
   * @return the producers that are left without a fence, whose sequence state the caller discards
   */
  public synchronized List<Long> end(Fence fence, StateLimits limits) {
    if (mayHaveEvicted(fence.producerId(), fence.transactionNumber())) {
      // The watermark covers it. A new fence could be lower than an evicted one, because the end
      // that a parent group forwards after a split may arrive after that of a later transaction.
      return List.of(fence.producerId());
    }
    if (!isFenced(fence.producerId(), fence.transactionNumber())) {
      put(fence);
    }
    return evict(limits);
  }

  /**
   * Records the coordinator's confirmation that a transaction is open. It arrives through the
   * outbox, and therefore before the transaction's end.
   *
   * @return the producers that are left without a fence, as for {@link #end}
   */
  public synchronized List<Long> confirm(
      long producerId, long transactionNumber, StateLimits limits) {
    if (mayHaveEvicted(producerId, transactionNumber)) {
      put(new Fence(producerId, transactionNumber - 1, 0));
    }
    return evict(limits);
  }

  private void put(Fence fence) {
    Fence replaced = byProducerId.putLast(fence.producerId(), fence);
    partitionCount += fence.partitionCount() - (replaced == null ? 0 : replaced.partitionCount());
  }

  /**
   * Evicts the fences that exceed the limits. Always keeps the newest one, so that a confirmation
   * has an effect under any limit.
   *
   * @return the producers that are left without a fence, as for {@link #end}
   */
  public synchronized List<Long> evict(StateLimits limits) {
    long maxPartitionCount =
        limits.of(StateKind.KAFKA_PRODUCER_STATE)
            / PRODUCER_STATE_DIVISOR
            / KafkaProducerStates.BYTES_PER_PRODUCER;
    List<Long> evicted = new ArrayList<>();
    while (byProducerId.size() > 1
        && (heapBytes() > limits.of(StateKind.TRANSACTION_FENCES)
            || partitionCount > maxPartitionCount)) {
      Fence oldest = byProducerId.pollFirstEntry().getValue();
      watermark = Math.max(watermark, oldest.transactionNumber());
      partitionCount -= oldest.partitionCount();
      evicted.add(oldest.producerId());
    }
    return evicted;
  }

  public synchronized long heapBytes() {
    return (long) byProducerId.size() * FENCE_BYTES;
  }

  public synchronized FencesSnapshot snapshot() {
    return new FencesSnapshot(watermark, List.copyOf(byProducerId.values()));
  }

  /** Loads a snapshot into this instance, which must be empty. */
  public synchronized void restore(FencesSnapshot snapshot) {
    watermark = snapshot.watermark();
    snapshot.fences().forEach(this::put);
  }
}
