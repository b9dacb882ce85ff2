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
   * Adds workers that each hold one job at a time, and acknowledge it when the handler returns.
   * They are spread over the nodes that can serve them.
   */
  void startWorkers(String queue, int count, Workers workers)
      throws IOException, InterruptedException;
}
