package io.ottla.server;

import java.io.IOException;

/**
 * Divides the process's file descriptor limit among its uses. Immutable.
 *
 * <p>A quarter is reserved for the brokers' journals, checkpoints and views, and a fixed number for
 * the JVM (modules, libraries, selectors). Connections and segment files share the rest.
 *
 * @param connections the maximum number of concurrent HTTP connections
 * @param kafkaConnections the maximum number of concurrent Kafka connections
 * @param filesPerBroker the maximum number of segment files that a broker keeps open
 * @param groupReplicas the maximum number of group replicas
 */
record DescriptorBudget(
    int connections, int kafkaConnections, int filesPerBroker, int groupReplicas) {
  static final int MIN_DESCRIPTORS = 192;

  private static final int RESERVED_FOR_JVM = 96;
  private static final int PER_GROUP_REPLICA = 4;
  private static final int MIN_FILES_PER_BROKER = 4;
  private static final int MAX_FILES_PER_BROKER = 1_000;

  /**
   * Computes the budget for a file descriptor limit.
   *
   * @param maxConnections an upper bound on the connections of each protocol, regardless of the
   *     limit
   * @param maxBrokers the maximum number of brokers
   * @throws IOException if the limit is too low to run a server
   */
  static DescriptorBudget of(int limit, int maxConnections, int maxBrokers) throws IOException {
    if (limit < MIN_DESCRIPTORS) {
      throw new IOException(
          "the open file limit is "
              + limit
              + ", but at least "
              + MIN_DESCRIPTORS
              + " is required; raise the limit (ulimit -n)");
    }
    int remaining = limit - RESERVED_FOR_JVM - limit / 4;
    int connections = Math.min(remaining / 2, maxConnections);
    int kafkaConnections = Math.min(remaining / 4, maxConnections);
    int files =
        Math.clamp(
            (remaining - connections - kafkaConnections) / Math.max(1, maxBrokers),
            MIN_FILES_PER_BROKER,
            MAX_FILES_PER_BROKER);
    return new DescriptorBudget(
        connections, kafkaConnections, files, limit / 4 / PER_GROUP_REPLICA);
  }
}
