package io.ottla.cluster.serving.dispatch;

import io.ottla.cluster.serving.append.TakeSource.Take;
import io.ottla.state.queue.QueueTable.QueueKey;
import org.jspecify.annotations.Nullable;

/**
 * A local or remote {@link WorkerPool}, as one {@link JobDispatcher} sees it. Thread-safe, and no
 * method blocks.
 */
interface Subscriber {
  Subscription subscription();

  /** Returns whether the subscription has ended, which is permanent. */
  boolean isClosed();

  /** Returns whether a worker is waiting, even if it is not available to this data group. */
  boolean hasWorkers();

  /** Returns the pool's {@link WorkerLoad}. The subscriber with the lowest gets the next job. */
  double load();

  /** Removes an available worker and returns its take, or returns null if there is none. */
  @Nullable Take claim(QueueKey key);

  /**
   * Asks for workers for this many jobs, after a failed claim. The subscriber must call {@link
   * JobDispatcher#update} as soon as one is available.
   */
  void requestWorkers(long jobs);

  /** Called once the dispatcher has looked for jobs after an update. */
  default void afterDispatch() {}
}
