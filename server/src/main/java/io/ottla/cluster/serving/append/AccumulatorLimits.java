package io.ottla.cluster.serving.append;

import io.ottla.replication.api.ReplicationGroup;
import java.time.Duration;

/**
 * The size and time limits of an {@link Accumulator}. Immutable.
 *
 * @param targetProposalBytes the size at which a proposal is sent without further linger; a larger
 *     append gets its own proposal
 * @param maxAppendBytes the maximum size of one append, after compression
 * @param maxQueuedBytes the queue capacity, beyond which appends are rejected
 * @param maxLinger the maximum time that a proposal waits for more appends
 * @param oldTermTimeout how long to wait for a proposal of an older term once a newer leader is
 *     ready
 */
public record AccumulatorLimits(
    int targetProposalBytes,
    int maxAppendBytes,
    long maxQueuedBytes,
    Duration maxLinger,
    Duration oldTermTimeout) {
  /**
   * Appends of at least this size get a separate batch, built on the calling thread. The sender
   * thread merges smaller ones.
   */
  static final int SEPARATE_BATCH_BYTES = 4 * 1024;

  /**
   * An upper bound on the overhead per append: command header, producer dedup token and batch
   * header.
   */
  static final int COMMAND_OVERHEAD_BYTES = 232;

  public AccumulatorLimits {
    if (maxAppendBytes + COMMAND_OVERHEAD_BYTES > ReplicationGroup.MAX_PAYLOAD_BYTES
        || targetProposalBytes > maxAppendBytes
        || maxAppendBytes > maxQueuedBytes) {
      throw new IllegalArgumentException(
          "inconsistent limits: targetProposalBytes=%d maxAppendBytes=%d maxQueuedBytes=%d"
              .formatted(targetProposalBytes, maxAppendBytes, maxQueuedBytes));
    }
  }

  /** The production limit on the size of one append, after compression: 3.5 MiB. */
  public static final int MAX_APPEND_BYTES = 3_670_016;

  /** Returns the limits used in production. */
  public static AccumulatorLimits production() {
    return new AccumulatorLimits(
        1 << 20, MAX_APPEND_BYTES, 16L << 20, Duration.ofMillis(12), Duration.ofSeconds(10));
  }
}
