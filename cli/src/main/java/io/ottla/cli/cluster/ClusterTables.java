package io.ottla.cli.cluster;

import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.Retention;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.ClusterDescription;
import io.ottla.client.admin.PartitionDescription;
import java.util.List;
import java.util.Objects;

/** Prints clusters as tables. */
final class ClusterTables {
  private ClusterTables() {}

  static void printList(Console console, List<ClusterDescription> clusters) {
    Table table = new Table("CLUSTER", "BROKERS", "REPLICAS", "RETENTION", "DIRECTORY", "KAFKA");
    for (ClusterDescription cluster : clusters) {
      table.addRow(
          cluster.name(),
          cluster.brokers().size(),
          cluster.replicationFactor(),
          Retention.format(cluster.retentionHours()),
          cluster.logDirectory(),
          cluster.kafka());
    }
    table.print(console);
    clusters.forEach(cluster -> console.printLine(cluster.name() + " " + cluster.durability()));
  }

  /** Prints a cluster, its brokers with their numbers of leader partitions, and its topics. */
  static void printDetails(Console console, ClusterDescription cluster) {
    printList(console, List.of(cluster));
    Table brokers = new Table("BROKER", "STATE", "LEADERS", "DIRECTORY");
    for (ClusterDescription.Broker broker : cluster.brokers()) {
      brokers.addRow(
          broker.id(), broker.state(), leaderCount(cluster, broker.id()), broker.directory());
    }
    brokers.printSection(console);
    Table topics = new Table("TOPIC", "PARTITIONS", "EVENTS", "WITHOUT LEADER");
    for (ClusterDescription.Topic topic : cluster.topics()) {
      topics.addRow(
          topic.name(), topic.partitions().size(), eventCount(topic), leaderlessCount(topic));
    }
    topics.printSection(console);
  }

  private static long leaderCount(ClusterDescription cluster, int broker) {
    return cluster.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .filter(partition -> Objects.equals(partition.leader(), broker))
        .count();
  }

  private static long eventCount(ClusterDescription.Topic topic) {
    return topic.partitions().stream()
        .mapToLong(partition -> partition.endOffset() - partition.startOffset())
        .sum();
  }

  private static long leaderlessCount(ClusterDescription.Topic topic) {
    return topic.partitions().stream()
        .map(PartitionDescription::leader)
        .filter(Objects::isNull)
        .count();
  }
}
