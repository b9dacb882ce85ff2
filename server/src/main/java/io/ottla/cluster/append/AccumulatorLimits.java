package io.ottla.cluster.append;

import io.ottla.replication.api.ReplicationGroup;
import java.time.Duration;

/**
 * The limits of an accumulator. Immutable.
 *
 * @param fullRoundBytes the size at which a round is sent; a larger share is sent alone
 * @param maxShareBytes the size of the largest share, compressed
 * @param maxQueuedBytes the queue's size beyond which shares are refused
 * @param maxLinger the longest time that a round waits for more shares
 * @param oldTermPatience the longest wait for a round of an older term once a newer leader is ready
 */
public record AccumulatorLimits(
    int fullRoundBytes,
    int maxShareBytes,
    long maxQueuedBytes,
    Duration maxLinger,
    Duration oldTermPatience) {
  /**
   * The size from which the request builds its own batch; smaller shares are built by the round.
   */
  static final int BUILD_ALONE_BYTES = 4 * 1024;

  /**
   * An upper bound for the bytes that a command adds to its records: its own header, a producer's
   * claim and the header of the batch.
   */
  static final int COMMAND_OVERHEAD_BYTES = 224;

  public AccumulatorLimits {
    if (maxShareBytes + COMMAND_OVERHEAD_BYTES > ReplicationGroup.MAX_PAYLOAD_BYTES
        || fullRoundBytes > maxShareBytes
        || maxShareBytes > maxQueuedBytes) {
      throw new IllegalArgumentException(
          "fullRoundBytes=%d maxShareBytes=%d maxQueuedBytes=%d"
              .formatted(fullRoundBytes, maxShareBytes, maxQueuedBytes));
    }
  }

  /** The size of the largest share of a server, compressed: 3.5 MiB. */
  public static final int MAX_SHARE_BYTES = 3_670_016;

  /** Returns the limits that a server uses. */
  public static AccumulatorLimits production() {
    return new AccumulatorLimits(
        1 << 20, MAX_SHARE_BYTES, 16L << 20, Duration.ofMillis(3), Duration.ofSeconds(10));
  }
}
