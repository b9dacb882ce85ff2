package io.ottla.benchmarks.race;

import java.io.IOException;
import java.time.Duration;

/** A system that can distribute jobs to workers. Implementations are not thread-safe. */
interface JobQueues {
  /** Longer than a worker holds its job between two rounds. */
  Duration LEASE = Duration.ofMinutes(20);

  /** Creates a queue with three replicas, to which a sender of the same name publishes. */
  void createQueue(String name) throws IOException, InterruptedException;

  /**
   * Adds workers that each run one job at a time, and acknowledge it once the handler has returned.
   * They are spread over the nodes that can serve them.
   *
   * @param prefetch the number of jobs that each may hold
   */
  void startWorkers(String queue, int count, int prefetch, Workers workers)
      throws IOException, InterruptedException;
}
