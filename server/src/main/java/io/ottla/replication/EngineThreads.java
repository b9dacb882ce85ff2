package io.ottla.replication;

import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The group of all threads that Ratis starts for one broker. It decides what an exception means
 * that such a thread ends with. Thread-safe.
 *
 * <p>After an {@code Error}, the thread may have left its replica between two steps, so the broker
 * fails. Any other exception is only logged. It is normal when a replica closes: Ratis does not
 * wait for a leader's thread before it closes the journal which that thread reads. If a thread ends
 * while its replica still runs, the replica stands still, and {@link StallWatch} notices.
 */
final class EngineThreads extends ThreadGroup {
  private static final Logger LOG = LoggerFactory.getLogger(EngineThreads.class);

  private final BiConsumer<String, Throwable> onError;

  /**
   * @param onError called with a reason and the error when a thread ends with an {@code Error}
   */
  EngineThreads(int brokerId, BiConsumer<String, Throwable> onError) {
    super("ottla-engine-" + brokerId);
    this.onError = onError;
  }

  @Override
  public void uncaughtException(Thread thread, Throwable e) {
    if (e instanceof Error) {
      onError.accept("thread " + thread.getName() + " ended", e);
    } else {
      LOG.info("a thread of the engine ended: thread={}", thread.getName(), e);
    }
  }
}
