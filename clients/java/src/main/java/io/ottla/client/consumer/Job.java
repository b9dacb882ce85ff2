package io.ottla.client.consumer;

/** An event that a queue has leased to an {@link OttlaWorker}. Thread-safe. */
public final class Job {
  private final ConsumerRecord event;
  private final int delivery;
  private final Lease lease;

  Job(ConsumerRecord event, int delivery, Lease lease) {
    this.event = event;
    this.delivery = delivery;
    this.lease = lease;
  }

  /** {@return the event} */
  public ConsumerRecord event() {
    return event;
  }

  /** {@return the attempt number, starting at 1} */
  public int delivery() {
    return delivery;
  }

  /**
   * {@return whether the lease is known to be lost} Another worker may then have the event, and
   * this handler's result is ignored.
   */
  public boolean isLeaseLost() {
    return lease.isLost();
  }

  /**
   * Registers an action for when the lease is lost. It runs on one of the worker's threads,
   * possibly after the handler has returned, or immediately if the lease is already lost.
   *
   * @param action must not block; an exception that it throws is logged
   */
  public void onLeaseLost(Runnable action) {
    lease.onLost(action);
  }
}
