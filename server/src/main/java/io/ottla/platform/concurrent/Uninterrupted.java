package io.ottla.platform.concurrent;

/**
 * Waits for work that must end before anything else goes on, even if the thread is interrupted.
 * Such work may be file I/O, which an interruption would break. Stateless.
 */
public final class Uninterrupted {
  private Uninterrupted() {}

  /**
   * A wait, which is repeated after an interruption.
   *
   * @param <E> the exception that the wait can throw besides
   */
  @FunctionalInterface
  public interface BlockingCall<E extends Exception> {
    void await() throws InterruptedException, E;
  }

  /**
   * Waits until the work has ended. An interruption is not lost: the thread's flag is set again
   * when this returns.
   */
  public static <E extends Exception> void await(BlockingCall<E> wait) throws E {
    boolean interrupted = false;
    try {
      while (true) {
        try {
          wait.await();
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
