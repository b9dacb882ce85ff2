package io.ottla.state.transaction;

/** The outcome of a {@link TransactionCommand}. Only {@link #DONE} has decided anything. */
public enum TransactionResult {
  DONE,
  /** The same was done before. */
  REPEATED,
  /** The same change may succeed in a moment. */
  BUSY,
  /** The step must come again with a spare producer id. */
  NEEDS_ID,
  /** Another producer or epoch has the id by now, or the transaction is over. */
  FENCED,
  /** The transactional id was never used, or is forgotten. */
  UNKNOWN_ID,
  /** No transaction is open. */
  NOT_OPEN,
  /** The sequence belongs to another request. */
  SEQUENCE_REUSED,
  /** The outcome of the sequence is forgotten. */
  SEQUENCE_TOO_OLD,
  /** The events that were read or taken are finished already. */
  ALREADY_COMMITTED,
  /** The queue has taken events back from the lease. */
  LEASE_LOST
}
