package io.ottla.state.producer;

/**
 * The result of validating the epoch and sequence numbers of a Kafka producer's batch. Immutable.
 */
public sealed interface SequenceCheckResult {
  /** The batch has the next expected sequence number and must be appended. */
  record InOrder() implements SequenceCheckResult {}

  /**
   * The partition already contains this exact batch.
   *
   * @param baseOffset the base offset of the original batch
   */
  record Duplicate(long baseOffset) implements SequenceCheckResult {}

  /**
   * The partition already contains all records of the batch, but no longer tracks their offsets.
   */
  record OldDuplicate() implements SequenceCheckResult {}

  /**
   * Earlier records are missing, or the batch only partially overlaps the records already appended.
   */
  record Gap() implements SequenceCheckResult {}

  /** The producer has already sent batches with a higher epoch. */
  record Fenced() implements SequenceCheckResult {}

  /** The producer was idle for too long, and its sequence state has been removed. */
  record Expired() implements SequenceCheckResult {}
}
