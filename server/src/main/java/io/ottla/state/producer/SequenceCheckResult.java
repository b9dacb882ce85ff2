package io.ottla.state.producer;

/** A decision about a batch of a Kafka producer. Immutable. */
public sealed interface SequenceCheckResult {
  /** The batch follows the last one and must be appended. */
  record Next() implements SequenceCheckResult {}

  /**
   * The partition has this batch already.
   *
   * @param baseOffset the offset of the batch's first record
   */
  record Repeated(long baseOffset) implements SequenceCheckResult {}

  /** The partition has all records of the batch already, and has forgotten their offsets. */
  record AppendedBefore() implements SequenceCheckResult {}

  /** Records in front of the batch are missing, or the partition has only a part of the batch. */
  record Gap() implements SequenceCheckResult {}

  /** The producer has already sent batches with a higher epoch. */
  record Fenced() implements SequenceCheckResult {}

  /** The producer was idle for too long, and the partition does not know its sequences any more. */
  record Forgotten() implements SequenceCheckResult {}
}
