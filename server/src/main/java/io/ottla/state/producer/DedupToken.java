package io.ottla.state.producer;

import io.ottla.platform.codec.Kind;
import io.ottla.security.authorization.Owner;

/** Identifies a batch, so that a retry can be detected as a duplicate. Immutable. */
public sealed interface DedupToken permits SequenceDedupToken, IdDedupToken, DedupToken.OfBatch {
  /**
   * Deduplicates by the producer id, epoch and base sequence that Kafka clients write into the
   * batch header; see {@link BatchSequence}.
   *
   * @param isOldest whether this is the producer's oldest unacknowledged batch for the partition.
   *     If so, a producer that is new to the partition may start at any sequence number
   * @param transactionNumber the number of the batch's transaction, or 0 if it is not transactional
   * @param owner the owner to which new producer state and that transaction are charged
   */
  @Kind(3)
  record OfBatch(boolean isOldest, long transactionNumber, Owner owner) implements DedupToken {}
}
