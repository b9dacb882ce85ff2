package io.ottla.state.queue;

/**
 * The lease of a delivery that ended without an acknowledgement. Its worker has either crashed or
 * been unreachable, and the server cannot tell which. Immutable.
 *
 * <p>A retrying or dead event keeps this until it is delivered again or changed. Until then, the
 * worker can still {@linkplain LateAcks acknowledge} the event, and the event may need {@linkplain
 * QueueState#suspects isolation}. Like a failure reason, it is given up when memory is short.
 *
 * @param takenAtMs the start of the lease's time limit, in epoch milliseconds; 0 if it had none
 */
public record ExpiredLease(long id, long takenAtMs) {
  static final ExpiredLease NONE = new ExpiredLease(0, 0);
}
