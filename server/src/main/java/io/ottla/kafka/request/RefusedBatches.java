package io.ottla.kafka.request;

import io.ottla.kafka.request.OldestBatches.PartitionName;
import java.util.HashMap;
import java.util.Map;

/**
 * Tells whether a gap in a producer's sequences comes from a batch that the same connection was
 * asked to send again. The batches behind that one were under way, and only have to come again too.
 * Told that they are out of order, librdkafka before 2.3 may end its producer for good (its issue
 * 4438). Thread-safe; the calls must come in the order of the answers.
 *
 * <h2>Always true</h2>
 *
 * This only chooses the error of a batch that is not appended. One refusal explains at most {@value
 * #MOST_BEHIND} gaps, so a real gap is told in the end. To forget is always safe.
 */
public final class RefusedBatches {
  /** An idempotent producer has at most five batches of a partition under way. */
  private static final int MOST_BEHIND = 4;

  /** The most partitions that are remembered. */
  private static final int MOST = 10_000;

  /** The number of batches that may still come behind a refused one, by partition. */
  private final Map<PartitionName, Integer> behind = new HashMap<>();

  /** Notes that a batch of an existing partition is to be sent again. */
  public synchronized void refused(PartitionName asked) {
    if (behind.size() == MOST) {
      behind.clear();
    }
    behind.put(asked, MOST_BEHIND);
  }

  /** Notes that a batch of the partition was taken, so that no refused one is before the next. */
  public synchronized void taken(PartitionName asked) {
    behind.remove(asked);
  }

  /** Notes a batch that has met a gap, and returns whether a refusal before it explains the gap. */
  public synchronized boolean explainsGap(PartitionName asked) {
    Integer left = behind.remove(asked);
    if (left != null && left > 1) {
      behind.put(asked, left - 1);
    }
    return left != null;
  }
}
