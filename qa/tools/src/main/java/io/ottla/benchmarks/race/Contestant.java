package io.ottla.benchmarks.race;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** A system of three brokers that runs on this machine. One owner at a time. */
interface Contestant extends AutoCloseable {
  /** The topics' number of replicas, and the number of brokers. */
  int BROKERS = 3;

  /** The addresses for Kafka's clients. */
  String bootstrapServers();

  /**
   * Creates a topic whose records are on three brokers.
   *
   * @param forced whether each record is forced to the disk before it is acknowledged; a system
   *     that always does so ignores this
   */
  void createTopic(String name, int partitions, boolean forced)
      throws IOException, InterruptedException;

  /** The system's processes. */
  List<ProcessHandle> processes();

  /** Fails unless every broker runs and takes connections. */
  void checkAlive() throws IOException, InterruptedException;

  /** Ends a broker, whose number is from 1, without giving it a chance to do anything. */
  void crash(int broker) throws IOException, InterruptedException;

  /** Starts a crashed broker again, and waits until it takes connections. */
  void revive(int broker) throws IOException, InterruptedException;

  /** Ends all processes in an orderly way. */
  void stop() throws IOException, InterruptedException;

  /** Starts the processes again on their data, and does not wait for them. */
  void launch() throws IOException, InterruptedException;

  /** The processor time that all processes have taken so far. */
  default Duration cpu() {
    return processes().stream()
        .map(process -> process.info().totalCpuDuration().orElse(Duration.ZERO))
        .reduce(Duration.ZERO, Duration::plus);
  }

  @Override
  void close() throws IOException;
}
