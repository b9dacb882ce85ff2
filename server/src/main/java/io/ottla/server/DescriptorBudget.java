package io.ottla.server;

import java.io.IOException;

/**
 * The division of the file descriptors that the process may have. Immutable.
 *
 * <p>A quarter is for the brokers' journals, checkpoints and views. Some descriptors are the
 * process' own (Java's modules, libraries, selectors). Connections and segment files share the
 * rest.
 *
 * @param connections the largest number of connections served at once over HTTP
 * @param kafkaConnections the same for Kafka's clients
 * @param filesPerBroker the largest number of segment files that a broker keeps open
 * @param groupReplicas the largest number of group replicas
 */
record DescriptorBudget(
    int connections, int kafkaConnections, int filesPerBroker, int groupReplicas) {
  static final int FEWEST = 192;

  private static final int OWN = 96;
  private static final int PER_GROUP_REPLICA = 4;
  private static final int FEWEST_FILES_PER_BROKER = 4;
  private static final int MOST_FILES_PER_BROKER = 1_000;

  /**
   * Divides a number of descriptors.
   *
   * @param mostConnections the largest number of connections to serve, however many descriptors
   *     there are
   * @param brokers the largest number of brokers
   * @throws IOException if there are too few descriptors to do any work
   */
  static DescriptorBudget of(int limit, int mostConnections, int brokers) throws IOException {
    if (limit < FEWEST) {
      throw new IOException(
          "this process may have only "
              + limit
              + " files and connections open, and needs at least "
              + FEWEST
              + "; raise the limit (ulimit -n)");
    }
    int rest = limit - OWN - limit / 4;
    int connections = Math.min(rest / 2, mostConnections);
    int kafkaConnections = Math.min(rest / 4, mostConnections);
    int files =
        Math.clamp(
            (rest - connections - kafkaConnections) / Math.max(1, brokers),
            FEWEST_FILES_PER_BROKER,
            MOST_FILES_PER_BROKER);
    return new DescriptorBudget(
        connections, kafkaConnections, files, limit / 4 / PER_GROUP_REPLICA);
  }
}
