package io.ottla.cli.cluster;

import io.ottla.cli.terminal.AdminCommand;
import io.ottla.cli.terminal.ClusterOption;
import io.ottla.cli.terminal.CommandFailure;
import io.ottla.cli.terminal.Completions;
import io.ottla.cli.terminal.ForceOption;
import io.ottla.cli.terminal.NamesOption;
import io.ottla.cli.terminal.PlanOptions;
import io.ottla.cli.terminal.PlanReview;
import io.ottla.cli.terminal.QuantityConverter;
import io.ottla.client.admin.ClusterDescription;
import io.ottla.client.admin.OttlaAdmin;
import io.ottla.client.admin.Settings;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The subcommands of {@code ./ottla cluster}. */
@Command(
    name = "cluster",
    description = "Manages clusters.",
    mixinStandardHelpOptions = true,
    subcommands = {
      ClusterCommands.ClusterCreate.class,
      ClusterCommands.ClusterList.class,
      ClusterCommands.ClusterDescribe.class,
      ClusterCommands.ClusterAlter.class,
      ClusterCommands.ClusterDelete.class
    })
public final class ClusterCommands {
  private ClusterCommands() {}

  /** Base class of the subcommands that operate on an existing cluster. */
  abstract static class ClusterSubcommand extends AdminCommand {
    @Parameters(
        paramLabel = "NAME",
        completionCandidates = Completions.Clusters.class,
        description = "Cluster name.")
    String name;
  }

  @Command(
      name = "create",
      description = {"Creates a cluster and waits until it is ready.", "Stability: stable."})
  static final class ClusterCreate extends AdminCommand {
    @Parameters(paramLabel = "NAME", description = "Cluster name.")
    private String name;

    @Option(
        names = "--brokers",
        paramLabel = "N",
        description =
            "Number of brokers: 1 to 9 on a single node. On multiple nodes: 3, 6, … 99, which"
                + " also limits how many nodes the cluster can use. Default: 3, or two per node"
                + " with more than three nodes.")
    private @Nullable Integer brokers;

    @Option(
        names = "--partitions",
        paramLabel = "N",
        description = "Default partition count for new topics. Default: 3.")
    private @Nullable Integer partitions;

    @Option(
        names = "--retention",
        paramLabel = "DURATION",
        converter = QuantityConverter.MillisOrUnlimited.class,
        description = "Default retention time for new topics, or unlimited. Default: 7d.")
    private @Nullable Long retentionMs;

    @Option(
        names = "--log-directory",
        paramLabel = "PATH",
        description =
            "Directory for the cluster's files, relative to the server's data directory."
                + " Default: the cluster name.")
    private @Nullable String logDirectory;

    @Option(
        names = "--kafka-port",
        paramLabel = "PORT",
        description =
            "Kafka port of the first broker; 0 picks free ports, off disables the Kafka"
                + " listeners. Default: the server's default ports for the default cluster,"
                + " and off for others.")
    private @Nullable String kafkaPort;

    @Override
    protected void run(OttlaAdmin admin) {
      ClusterDescription cluster =
          admin.createCluster(
              name,
              Settings.NONE
                  .with("num_brokers", brokers)
                  .with("partitions", partitions)
                  .with("retention_ms", retentionMs)
                  .with("log_directory", logDirectory)
                  .with("kafka_port", kafkaPort == null ? null : KafkaPort.parse(kafkaPort)));
      print(cluster.json(), () -> ClusterTables.printList(console(), List.of(cluster)));
    }
  }

  @Command(
      name = "list",
      description = {"Lists the clusters.", "Stability: stable."})
  static final class ClusterList extends AdminCommand {
    @Mixin private NamesOption names;

    @Override
    protected void run(OttlaAdmin admin) {
      List<ClusterDescription> clusters = admin.listClusters();
      if (names.isSet(json())) {
        clusters.forEach(cluster -> console().printLine(cluster.name()));
      } else {
        print(
            jsonList("clusters", clusters, ClusterDescription::json),
            () -> ClusterTables.printList(console(), clusters));
      }
    }
  }

  @Command(
      name = "describe",
      description = {
        "Shows the tree of a cluster's brokers, topics and partitions, with leaders and"
            + " followers.",
        "Stability: stable."
      })
  static final class ClusterDescribe extends AdminCommand {
    @Parameters(
        paramLabel = "NAME",
        arity = "0..1",
        completionCandidates = Completions.Clusters.class,
        description = "Cluster name. Omit it for the default cluster.")
    private @Nullable String name;

    @Override
    protected void run(OttlaAdmin admin) {
      ClusterDescription cluster =
          admin.describeCluster(name == null ? defaultCluster(admin) : name);
      print(
          cluster.json(),
          () -> {
            ClusterTables.printList(console(), List.of(cluster));
            console().printLine("");
            ClusterTree.print(console(), cluster);
          });
    }

    private static String defaultCluster(OttlaAdmin admin) {
      return ClusterOption.defaultAmong(admin.listClusters())
          .orElseThrow(() -> CommandFailure.notFound("the server has no cluster yet"));
    }
  }

  @Command(
      name = "alter",
      description = {"Adds brokers to a cluster or changes its Kafka ports.", "Stability: stable."})
  static final class ClusterAlter extends ClusterSubcommand {
    @ArgGroup(multiplicity = "1")
    private ClusterChange change;

    static final class ClusterChange {
      @Option(
          names = "--brokers",
          paramLabel = "N",
          description = {
            "New number of brokers, a multiple of the current one. Lets the cluster use more"
                + " nodes. Cannot be undone.",
            "Stability: experimental."
          })
      private @Nullable Integer brokers;

      @Option(
          names = "--kafka-port",
          paramLabel = "PORT",
          description =
              "Kafka port of the first broker; 0 picks free ports, off disables the Kafka"
                  + " listeners.")
      private @Nullable String kafkaPort;
    }

    @Override
    protected void run(OttlaAdmin admin) {
      Settings settings =
          change.kafkaPort == null
              ? Settings.NONE.with("num_brokers", change.brokers)
              : Settings.NONE.with("kafka_port", KafkaPort.parse(change.kafkaPort));
      ClusterDescription cluster = admin.alterCluster(name, settings);
      print(cluster.json(), () -> ClusterTables.printList(console(), List.of(cluster)));
    }
  }

  @Command(
      name = "delete",
      description = {"Deletes a cluster with all its topics and files.", "Stability: stable."})
  static final class ClusterDelete extends AdminCommand {
    @Parameters(
        paramLabel = "NAME",
        arity = "0..1",
        completionCandidates = Completions.Clusters.class,
        description = "Cluster name.")
    private @Nullable String name;

    @Option(
        names = "--log-directory",
        paramLabel = "DIR",
        description = {
          "Instead of NAME, the directory of an offline cluster whose name is lost.",
          "Stability: experimental."
        })
    private @Nullable String logDirectory;

    @Mixin private ForceOption force;
    @Mixin private PlanOptions planOptions;

    @Override
    protected void run(OttlaAdmin admin) {
      if (name != null && logDirectory == null) {
        reviewNextRequest(PlanReview.always(planOptions, force));
        admin.deleteCluster(name, force.isForced());
        report("deleted cluster " + name);
      } else if (name == null && logDirectory != null) {
        reviewNextRequest(PlanReview.always(planOptions, force));
        admin.deleteOfflineCluster(logDirectory);
        report("deleted the offline cluster in " + logDirectory);
      } else {
        throw CommandFailure.usage("give either NAME or --log-directory");
      }
    }
  }
}
