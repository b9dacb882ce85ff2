package io.ottla.benchmarks.race;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** A three-broker Kafka or Ottla cluster on the local machine. Not thread-safe. */
interface SystemUnderTest extends AutoCloseable {
  /** The number of brokers, which is also the replication factor of every topic. */
  int BROKERS = 3;

  /** Returns the {@code bootstrap.servers} value for Kafka clients. */
  String bootstrapServers();

  /**
   * Creates a topic with a replication factor of three.
   *
   * @param fsync whether to fsync each record before acknowledging it; ignored by a system that
   *     always does
   */
  void createTopic(String name, int partitions, boolean fsync)
      throws IOException, InterruptedException;

  /** Returns the processes that run the brokers. */
  List<ProcessHandle> processes();

  /** Throws unless every broker is running and accepts connections. */
  void checkAlive() throws IOException, InterruptedException;

  /** Stops a broker without a clean shutdown. Broker ids start at 1. */
  void crash(int broker) throws IOException, InterruptedException;

  /** Restarts a crashed broker and waits until it accepts connections. */
  void restart(int broker) throws IOException, InterruptedException;

  /** Shuts down all processes gracefully. */
  void stop() throws IOException, InterruptedException;

  /** Restarts the processes on their existing data, without waiting for readiness. */
  void launch() throws IOException, InterruptedException;

  /** Returns the total CPU time that the processes have used so far. */
  default Duration cpuTime() {
    return processes().stream()
        .map(process -> process.info().totalCpuDuration().orElse(Duration.ZERO))
        .reduce(Duration.ZERO, Duration::plus);
  }

  @Override
  void close() throws IOException;
}
