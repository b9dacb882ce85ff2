package io.ottla.service.consumer.poll;

/** The caller that waits for an answer. */
@FunctionalInterface
public interface WaitingClient {
  /** A caller that never goes away. */
  WaitingClient PATIENT = _ -> {};

  /**
   * Registers {@code end} to run, on another thread, if the caller goes away before it is answered.
   */
  void whenGone(Runnable end);
}
