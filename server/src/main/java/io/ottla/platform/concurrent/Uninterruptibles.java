package io.ottla.platform.concurrent;

/**
 * Waits uninterruptibly for work that must finish before the caller proceeds, such as file I/O,
 * which an interrupt would break. Stateless.
 */
public final class Uninterruptibles {
  private Uninterruptibles() {}

  /**
   * A blocking call that can be retried after an interrupt.
   *
   * @param <E> an additional exception type that the call can throw
   */
  @FunctionalInterface
  public interface BlockingCall<E extends Exception> {
    void await() throws InterruptedException, E;
  }

  /**
   * Retries the call until it completes without being interrupted, and then restores the thread's
   * interrupt status.
   */
  public static <E extends Exception> void await(BlockingCall<E> call) throws E {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          call.await();
          return;
        } catch (InterruptedException e) {
          interrupted = true;
        }
      }
    } finally {
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
