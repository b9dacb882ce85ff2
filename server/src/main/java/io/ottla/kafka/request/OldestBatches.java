package io.ottla.kafka.request;

import io.ottla.state.producer.BatchSequence;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.common.Uuid;

/**
 * Finds out which batch is the oldest one that a producer still waits for. Only with this one may
 * it go on in a topic that was created again (decision 0039). Used by the thread that reads one
 * connection.
 *
 * <h2>Always true</h2>
 *
 * A batch that comes for the first time proves nothing: an earlier one may be on its way, even to
 * another broker. But a producer that sends again begins with its oldest batch. So a batch is the
 * oldest one if the connection has carried batches of its partition before, and none of them had a
 * lower sequence. For this, each batch of a partition must reach either {@link #isOldest} or {@link
 * #forget}. To forget is always safe.
 */
public final class OldestBatches {
  /** The most partitions that are remembered. */
  private static final int MOST = 10_000;

  /**
   * Sequences begin again after the largest number, so a distance from this one on counts as
   * negative.
   */
  private static final int HALF = 1 << 30;

  private final Map<PartitionName, Lowest> lowest = new HashMap<>();

  /** A partition as a request names it: by the name or by the id of its topic. */
  public record PartitionName(String name, Uuid id, int partition) {}

  private record Lowest(UUID topicId, BatchSequence sequence) {
    boolean isOf(UUID otherTopicId, BatchSequence other) {
      return topicId.equals(otherTopicId)
          && sequence.producerId() == other.producerId()
          && sequence.epoch() == other.epoch();
    }
  }

  /**
   * Notes a batch for the topic with this id, and returns whether it is certainly the oldest one.
   */
  public boolean isOldest(PartitionName asked, UUID topicId, BatchSequence batch) {
    Lowest before = lowest.get(asked);
    boolean isAgain = before != null && before.isOf(topicId, batch);
    if (before != null
        && isAgain
        && BatchSequence.increment(before.sequence().first(), -batch.first()) >= HALF) {
      return false;
    }
    if (before == null && lowest.size() == MOST) {
      lowest.clear();
    }
    lowest.put(asked, new Lowest(topicId, batch));
    return isAgain;
  }

  /** Forgets the batches of a partition, as one has come that is not noted. */
  public void forget(PartitionName asked) {
    lowest.remove(asked);
  }
}
