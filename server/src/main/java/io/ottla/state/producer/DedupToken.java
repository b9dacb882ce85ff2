package io.ottla.state.producer;

/** A statement about a batch, by which a retry is recognized. Immutable. */
public sealed interface DedupToken permits SequenceDedupToken, IdDedupToken, DedupToken.OfBatch {
  /**
   * The statement that the batch's own header makes. It has the producer's id and epoch and the
   * sequence of the first record, as Kafka's clients write them ({@link BatchSequence}).
   *
   * @param isOldest whether the producer waits for no earlier batch of this partition. A partition
   *     that does not know the producer then takes any sequence
   * @param transaction the number of the transaction that the batch belongs to; 0 for none
   */
  record OfBatch(boolean isOldest, long transaction) implements DedupToken {
    public OfBatch(boolean isOldest) {
      this(isOldest, 0);
    }

    /** Creates the usual claim, by which a producer has to begin with sequence 0. */
    public OfBatch() {
      this(false);
    }
  }
}
