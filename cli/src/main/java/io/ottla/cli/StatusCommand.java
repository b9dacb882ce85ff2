package io.ottla.cli;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.JsonObject;
import io.ottla.cli.terminal.Table;
import io.ottla.client.OttlaException;
import io.ottla.client.admin.ClusterDescription;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.PartitionDescription;
import io.ottla.client.admin.ProblemList;
import io.ottla.client.admin.Readiness;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** {@code ./ottla status}: shows readiness, problems and partition leadership. */
@Command(
    name = "status",
    description = {
      "Shows readiness, problems with their remedies, and partition leaders. Fails if the server is"
          + " not ready.",
      "Stability: stable."
    })
public final class StatusCommand extends AdminCommand {
  @Override
  protected void run(OttlaAdmin admin) {
    admin.checkLive();
    Readiness readiness = admin.readiness();
    ProblemList problems = null;
    try {
      problems = admin.describeProblems();
      print(readiness, problems, describeClusters(admin));
    } catch (OttlaException e) {
      // Listing clusters needs the controller, and an isolated node reports only its readiness.
      if (e.status() == 503 && !json()) {
        printReasons(readiness);
        if (problems != null) {
          printProblems(problems);
        }
      }
      throw e;
    }
    if (!readiness.isReady()) {
      markFailed();
    }
  }

  private static List<ClusterDescription> describeClusters(OttlaAdmin admin) {
    return admin.listClusters().stream()
        .map(cluster -> admin.describeCluster(cluster.name()))
        .toList();
  }

  private void print(Readiness readiness, ProblemList problems, List<ClusterDescription> clusters) {
    print(toJson(readiness, problems, clusters), () -> printTables(readiness, problems, clusters));
  }

  private String toJson(
      Readiness readiness, ProblemList problems, List<ClusterDescription> clusters) {
    return new JsonObject()
        .put("url", server())
        .put("live", true)
        .put("ready", readiness.isReady())
        .putArray("reasons", readiness.reasons(), JsonObject::quote)
        .putArray("warnings", readiness.warnings(), JsonObject::quote)
        .putArray("problems", problems.problems(), ProblemList.Entry::json)
        .put("total_problems", problems.total())
        .putArray("clusters", clusters, ClusterDescription::json)
        .toString();
  }

  private void printReasons(Readiness readiness) {
    readiness.reasons().forEach(reason -> console().printLine("not ready: " + reason));
  }

  private void printProblems(ProblemList list) {
    console().printLine("");
    if (list.total() == 0) {
      console().printLine("No problems.");
    }
    for (ProblemList.Entry problem : list.problems()) {
      String since = problem.since() == null ? "" : " Since " + problem.since() + ".";
      console().printLine(problem.severity() + ": " + problem.summary() + since);
      console().printLine("  " + problem.remedy());
      problem.commands().forEach(command -> console().printLine("  $ " + commandLine(command)));
    }
    if (list.total() > list.problems().size()) {
      console()
          .printLine(
              "These are the "
                  + list.problems().size()
                  + " most urgent of "
                  + list.total()
                  + " problems.");
    }
  }

  private void printTables(
      Readiness readiness, ProblemList problems, List<ClusterDescription> clusters) {
    new Table("SERVER", "LIVE", "READY", "CLUSTERS")
        .addRow(server(), "yes", readiness.isReady() ? "yes" : "no", clusters.size())
        .print(console());
    printReasons(readiness);
    printProblems(problems);

    Table table = new Table("CLUSTER", "BROKER", "STATE", "LEADERS", "TOPICS", "WITHOUT LEADER");
    clusters.forEach(cluster -> addBrokerRows(table, cluster));
    table.printSection(console());
  }

  /** Adds one row per broker. Cluster-wide counts appear only in the first row. */
  private static void addBrokerRows(Table table, ClusterDescription cluster) {
    List<PartitionDescription> partitions =
        cluster.topics().stream().flatMap(topic -> topic.partitionDetails().stream()).toList();
    boolean firstRow = true;
    for (ClusterDescription.Broker broker : cluster.brokers()) {
      table.addRow(
          cluster.name(),
          broker.id(),
          broker.state(),
          countWithLeader(partitions, broker.id()),
          firstRow ? cluster.topics().size() : "",
          firstRow ? countWithLeader(partitions, null) : "");
      firstRow = false;
    }
  }

  private static long countWithLeader(
      List<PartitionDescription> partitions, @Nullable Integer leaderId) {
    return partitions.stream()
        .filter(partition -> Objects.equals(partition.leader(), leaderId))
        .count();
  }
}
