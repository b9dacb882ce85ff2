package io.ottla.cli.cluster;

import io.ottla.cli.terminal.Console;
import io.ottla.cli.terminal.Retention;
import io.ottla.cli.terminal.Table;
import io.ottla.client.admin.ClusterDescription;
import java.util.List;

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
          Retention.format(cluster.retentionMs()),
          cluster.logDirectory(),
          cluster.kafkaError() == null ? cluster.kafkaAddress() : cluster.kafkaError());
    }
    table.print(console);
    clusters.forEach(cluster -> console.printLine(cluster.name() + " " + cluster.durability()));
  }
}
