package io.ottla.state.queue;

/**
 * The lease of a delivery that ended without an acknowledgement. Its worker has either crashed or
 * been unreachable, and the server cannot tell which. Immutable.
 *
 * <p>A retrying or dead event keeps this until it is delivered again. Until then, the worker can
 * still {@linkplain LateAcks acknowledge} the event, and the event may need {@linkplain
 * QueueState#suspects isolation}. Like a failure reason, it is given up when memory is short.
 *
 * <p>A worker's name is hashed into its lease ids, so that a take can recognize its own worker's
 * leases without further state.
 *
 * @param takenAtMs the start of the lease's time limit, in epoch milliseconds; 0 if it had none
 */
public record ExpiredLease(long id, long takenAtMs) {
  static final ExpiredLease NONE = new ExpiredLease(0, 0);

  /**
   * Replaces the lease of an event that was rescheduled or postponed. No worker has this lease, so
   * none can undo the change, but the event may still need isolation.
   */
  static final ExpiredLease REVOKED = new ExpiredLease(-1, 0);
}
