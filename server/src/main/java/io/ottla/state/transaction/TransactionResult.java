package io.ottla.state.transaction;

/**
 * The result of applying a {@link TransactionCommand}. Only {@link #DONE} means that the command
 * took effect.
 */
public enum TransactionResult {
  DONE,
  /** The command is a retry of one that has already taken effect. */
  DUPLICATE,
  /** The command cannot take effect yet, but a retry may succeed. */
  BUSY,
  /** The step must be retried with an unused producer id. */
  NEEDS_PRODUCER_ID,
  /** The transactional id now belongs to another epoch, or the transaction has ended. */
  FENCED,
  /** The transactional id has another producer id, was never used, or has been removed. */
  UNKNOWN_ID,
  /** No transaction is open, and the last one does not have the requested outcome. */
  NOT_OPEN,
  /** The sequence number was already used by a different request. */
  SEQUENCE_REUSED,
  /** The result for the sequence number is no longer retained. */
  SEQUENCE_TOO_OLD,
  /** The idempotency key was already used by a different transaction. */
  KEY_REUSED,
  /** The command is a retry, and a restore or recovery may have lost events of the original. */
  EVENTS_LOST,

  /** The cursor covers no events, or events whose offsets are already committed. */
  STALE_CURSOR,
  /** The lease no longer holds all of its events, because the queue has reclaimed some. */
  LEASE_LOST,
  /** The lease has ended because an earlier attempt of the same transaction committed. */
  ALREADY_COMMITTED
}
