package io.ottla.kafka.request;

import io.ottla.state.producer.BatchSequence;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/**
 * Identifies a producer's oldest unacknowledged batch. After a topic is deleted and recreated, or
 * sequence state is evicted between transactions, the producer may resume only from that batch. Not
 * thread-safe; used by one connection's reader thread.
 *
 * <h2>Invariants</h2>
 *
 * A batch seen for the first time may not be the oldest: an earlier one may be in flight, possibly
 * to another broker. However, a producer always retries from its oldest batch. A batch is therefore
 * the oldest if the connection has already received batches for the partition, and none had a lower
 * sequence number.
 *
 * <p>This requires a call to either {@link #recordAndCheckOldest} or {@link #reset} for every
 * batch. Discarding state is always safe.
 */
public final class OldestBatchTracker {
  /** Maximum number of tracked partitions. */
  private static final int MAX_PARTITIONS = 10_000;

  /** Sequence numbers wrap around, so a distance of at least this value is treated as negative. */
  private static final int HALF_SEQUENCE_RANGE = 1 << 30;

  private final Map<PartitionName, LowestSequence> lowestSequences = new HashMap<>();

  /** A partition as identified in a request, by either topic name or topic id. */
  public record PartitionName(String topicName, Uuid topicId, int partition) {}

  private record LowestSequence(UUID topicId, BatchSequence sequence, long transactionNumber) {
    boolean hasSameTopicAndProducer(UUID otherTopicId, BatchSequence other) {
      return topicId.equals(otherTopicId)
          && sequence.producerId() == other.producerId()
          && sequence.epoch() == other.epoch();
    }
  }

  /**
   * Records a batch, and returns whether it is definitely the producer's oldest unacknowledged one.
   *
   * @param transactionNumber the number of its transaction, or 0. Batches of other transactions are
   *     no longer in flight, and are disregarded
   */
  public boolean recordAndCheckOldest(
      PartitionName partition, UUID topicId, BatchSequence batch, long transactionNumber) {
    LowestSequence lowest = lowestSequences.get(partition);
    boolean seenBefore =
        lowest != null
            && lowest.hasSameTopicAndProducer(topicId, batch)
            && lowest.transactionNumber() == transactionNumber;
    if (lowest != null
        && seenBefore
        && BatchSequence.increment(lowest.sequence().first(), -batch.first())
            >= HALF_SEQUENCE_RANGE) {
      return false;
    }
    if (lowest == null && lowestSequences.size() == MAX_PARTITIONS) {
      lowestSequences.clear();
    }
    lowestSequences.put(partition, new LowestSequence(topicId, batch, transactionNumber));
    return seenBefore;
  }

  /** Returns the number of tracked partitions. Another thread may get an earlier value. */
  public int partitionCount() {
    return lowestSequences.size();
  }

  /** Discards a partition's state. Must be called for every batch that is not recorded. */
  public void reset(PartitionName partition) {
    lowestSequences.remove(partition);
  }
}
